"""The parsed objects of a cluster at one time, and the questions that need several of them."""
