// The server appends an import of each file that a feature supplies: see PageFile.swift.
