"""The engine, which makes the mirrors match the desired state.

``plan.py`` makes the decisions, and the other modules carry them out.
"""
