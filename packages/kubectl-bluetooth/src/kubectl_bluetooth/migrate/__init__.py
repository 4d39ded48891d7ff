"""`kubectl bluetooth migrate`, and the code that recognises the objects of liken's Go operator."""
