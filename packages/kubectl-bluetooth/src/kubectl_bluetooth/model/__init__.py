"""Pure code that describes the cluster. It is all that the web page may import from the plugin.

Each folder uses only the folders above it in this list, and the modules beside this file.

- `kinds` parses single objects.
- `installation` and `devices` judge the operator and one paired device.
- `state` contains all objects of a cluster at one time.
- `programs` groups them by workload.
- `claims` builds claims, and reads the user's selection from them.
- `forecast` predicts which controllers a program gets, and plans the steps to that end.
- `diagnosis` finds out why a program lacks its controllers.

These modules import only each other and the standard library. They are not an API for other
programs.
"""
