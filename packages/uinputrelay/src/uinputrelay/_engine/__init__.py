"""The engine, which makes the mirrors match the desired state.

``_plan`` makes the decisions, and the other modules carry them out.
"""
