module bluetooth.liken.sh/tests/reader

go 1.26.0
