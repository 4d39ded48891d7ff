# The pinned packages of the images are updated with: ./dev nox -s lock -- --upgrade
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
    cooldown: {default-days: 7}
  - package-ecosystem: pip
    directories: [/, /packages/*]
    schedule: {interval: monthly}
    cooldown: {default-days: 7}
    # The packages allow the oldest versions that work.
    versioning-strategy: increase-if-necessary
    groups:
      python:
        patterns: ["*"]
