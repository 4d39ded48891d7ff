repos:
  - repo: local
    hooks:
      - id: checks
        name: style and types
        entry: ./dev nox -s lint types
        language: system
        pass_filenames: false
        types_or: [python, toml]
