"""Looks up the URL and the certificate of the web page that is installed in the cluster."""
