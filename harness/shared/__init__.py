"""What the unit tests of several packages need, also in their source archives.

`tests/shared` of each package is a symbolic link to this folder, and hatch copies the files into
the archive. It would not follow a link to a single file. Import only the standard library here.
"""
