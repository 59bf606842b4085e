# Loads the installed bats-assert. A suite loads bats-support first, which defines load_installed.

load_installed bats-assert
