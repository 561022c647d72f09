# A lexer for lines of Swift: lex(line) returns the line without its comments, and with every string literal reduced to
# "". It sets `comment` to the text of the line's comments. Handles nested block comments, raw and
# multi-line strings, and code in interpolations. Call lexReset() at the start of a file.
# Plain POSIX awk: a fresh Debian has only mawk.

function lexReset() {
    depth = 0         # of the stack of strings and interpolations
    blockDepth = 0    # of nested block comments
}

function lex(line,    out, i, n, c, two, rest, escape) {
    comment = ""
    if (depth == 0 && blockDepth == 0 && line !~ /["\/]/) return line
    out = ""
    i = 1
    n = length(line)
    while (i <= n) {
        c = substr(line, i, 1)
        two = substr(line, i, 2)
        if (blockDepth > 0) {
            if (two == "*/") { blockDepth--; i += 2 }
            else if (two == "/*") { blockDepth++; i += 2 }
            else { comment = comment c; i++ }
            continue
        }
        if (depth > 0 && kind[depth] == "string") {
            escape = "\\" hashes[depth]
            if (substr(line, i, length(closing[depth])) == closing[depth]) {
                out = out "\""
                i += length(closing[depth])
                depth--
            } else if (substr(line, i, length(escape)) == escape) {
                i += length(escape)
                if (substr(line, i, 1) == "(") {
                    depth++
                    kind[depth] = "interpolation"
                    parentheses[depth] = 1
                    out = out " "
                }
                i++
            } else {
                i++
            }
            continue
        }
        if (two == "//") {
            comment = comment substr(line, i + 2)
            break
        }
        if (two == "/*") {
            blockDepth = 1
            out = out " "
            i += 2
            continue
        }
        rest = substr(line, i)
        if ((c == "\"" || c == "#") && match(rest, /^#*"/)) {
            depth++
            kind[depth] = "string"
            hashes[depth] = substr(rest, 1, RLENGTH - 1)
            closing[depth] = (substr(rest, RLENGTH, 3) == "\"\"\"" ? "\"\"\"" : "\"") hashes[depth]
            out = out "\""
            i += RLENGTH - 1 + length(closing[depth]) - length(hashes[depth])
            continue
        }
        if (depth > 0 && c == "(") parentheses[depth]++
        if (depth > 0 && c == ")" && --parentheses[depth] == 0) {
            depth--
            out = out " "
            i++
            continue
        }
        out = out c
        i++
    }
    # A string on one line ends with the line in any case, so that an error of this lexer affects only one line.
    if (depth > 0 && kind[depth] == "string" && closing[depth] !~ /"""/) depth--
    return out
}
