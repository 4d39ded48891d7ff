"""`kubectl bluetooth migrate`, which takes over the pairings of liken's Go operator.

That is another Bluetooth operator with the same driver name, API group and CRDs. This package also
contains the code that recognises its objects.
"""
