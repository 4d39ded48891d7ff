"""The product on a node, and the steps of its users: pair, claim, press, sleep."""
