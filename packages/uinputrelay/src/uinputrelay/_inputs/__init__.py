"""Find input nodes, decide which device and which mirror each belongs to, and open them."""
