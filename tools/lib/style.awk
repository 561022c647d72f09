# Checks Swift files against tools/imports.txt and tools/purity.txt. tools/check-style runs it as
#   awk -f swift.awk -f style.awk imports.txt purity.txt [file…]
# with paths from the root of the package.

function trim(text) {
    gsub(/^[ \t]+|[ \t]+$/, "", text)
    return text
}

function complain(where, what) {
    print where ": " what
    complaints++
}

function has(list, word) {
    return index(" " list " ", " " word " ") > 0
}

# -- the tables --

FNR == 1 {
    file = FILENAME
    part = ++files == 1 ? "imports" : files == 2 ? "purity" : "source"
    if (part == "source") startFile()
}

part == "imports" {
    if ($0 ~ /^[ \t]*(#|$)/) next
    count = split($0, words, /:? +/)
    if ($1 == "layer") for (i = 3; i <= count; i++) layer[words[i]] = words[2] + 0
    else if ($1 == "portable:") for (i = 2; i <= count; i++) portable[words[i]]
    else outside[words[1]] = $0
    next
}

part == "purity" {
    if ($0 ~ /^[ \t]*(#|$)/) next
    if ($0 ~ /^(pure|all): /) {
        ruleScope[++rules] = $0 ~ /^pure/ ? "pure" : "all"
        rule[rules] = $0
        sub(/^[a-z]+: /, "", rule[rules])
        gsub(/\\b/, "[^A-Za-z0-9_]", rule[rules])
    } else if (rules > 0 && $0 ~ /^[ \t]/) {
        advice[rules] = trim($0)
    } else {
        complain(FILENAME ":" FNR, "a rule starts with `pure: ` or `all: `")
    }
    next
}

# -- one file --

function startFile(    words) {
    lexReset()
    pendingImport = ""
    pendingRandom = ""
    reasonNear = 0
    sources++
    split(file, words, "/")
    module = words[1] != "Modules" ? words[1] : words[2] == "Adapters" ? words[2] : words[3]
    known = module in layer
    pure = known && layer[module] <= 4
    if (!known && !(module in unknown)) {
        unknown[module]
        complain(file ":1", module " is not in tools/imports.txt: add it to its layer")
    }
}

{
    code = lex($0)
    if (known) checkImports(code)
    checkPurity(" " code " ")
    if (module in portable && (" " code " ") ~ /[^A-Za-z0-9_]errno[^A-Za-z0-9_]/) {
        complain(file ":" FNR, "`errno`: " module " is portable, so add the call to CPlatformCalls")
    }
    previous = trim(code)
}

# -- imports --

function checkImports(code,    statements, count, i, statement) {
    count = split(pendingImport code, statements, ";")
    pendingImport = ""
    for (i = 1; i <= count; i++) {
        statement = trim(statements[i])
        while (sub(/^@[A-Za-z_][A-Za-z0-9_]*(\([^)]*\))?[ \t]*/, "", statement) \
            || sub(/^(public|package|internal|private|fileprivate|open)[ \t]+/, "", statement)) {}
        if (statement !~ /^import([ \t]|$)/) continue
        sub(/^import[ \t]*/, "", statement)
        if (statement ~ /^(typealias|struct|class|enum|protocol|actor|let|var|func)?$/) {
            pendingImport = "import " statement " "
            continue
        }
        sub(/^(typealias|struct|class|enum|protocol|actor|let|var|func)[ \t]+/, "", statement)
        gsub(/[` \t]/, "", statement)
        checkImport(statement)
    }
}

function checkImport(path,    base, name) {
    base = path
    sub(/\..*/, "", base)
    name = file
    sub(/.*\//, "", name)
    if (base in layer) {
        if (layer[base] <= layer[module]) {
            if (module in portable && !(base in portable)) complain(file ":" FNR, module " is portable, and " base " is not")
            return
        }
        complain(file ":" FNR, module " (layer " layer[module] ") must not import " base " (layer " layer[base] \
            "). Move the code down, or pass it in as a value")
    } else if (pure && base != "Swift" && !has(outside[module], base) && !has(outside[module], path "@" name)) {
        complain(file ":" FNR, module " is pure, and must not import " base ". Leave it to the driver, and take an event")
    } else if (module in portable && base ~ /^(Glibc|SwiftGlibc|Musl|Darwin)$/) {
        complain(file ":" FNR, module " is portable, and must not import " base ". Add the call to CPlatformCalls")
    } else if (module in portable && base == "FoundationEssentials" && previous != "#if canImport(" base ")") {
        complain(file ":" FNR, module " is portable, and macOS lacks " base ". Import it under #if canImport")
    }
}

# -- purity --

function checkPurity(code,    i) {
    for (i = 1; i <= rules; i++) {
        if ((ruleScope[i] == "all" || pure) && code ~ rule[i]) complain(file ":" FNR, quote(code, rule[i]) ": " advice[i])
    }
    if (pure) checkRandom(code)
    if ($0 ~ /(^|[^A-Za-z0-9_])(TODO|FIXME|XXX)([^A-Za-z0-9_]|$)/ && $0 !~ /(TODO|FIXME|XXX) ?\(#[0-9]+\)/) {
        complain(file ":" FNR, "`TODO`: do it, or open an issue and write TODO (#N)")
    }
    if (code ~ /@unchecked +Sendable|nonisolated *\( *unsafe *\)/ && trim(comment) == "" && !reasonNear) {
        complain(file ":" FNR, "`unchecked`: say in a comment beside it what makes it safe")
    }
    reasonNear = trim(comment) != "" && trim(code) == ""
}

function quote(code, pattern) {
    match(code, pattern)
    return "`" trim(substr(code, RSTART, RLENGTH)) "`"
}

# A call of random, shuffle or randomElement must pass its generator. It is checked as a whole, up to its closing
# parenthesis.
function checkRandom(code,    rest, i, c, open) {
    if (pendingRandom == "") {
        if (!match(code, /\.(random|shuffled|shuffle|randomElement) *\(/)) return
        rest = substr(code, RSTART)
        randomLine = FNR
    } else {
        rest = pendingRandom code
    }
    open = 0
    for (i = 1; i <= length(rest); i++) {
        c = substr(rest, i, 1)
        if (c == "(") open++
        if (c == ")" && --open == 0) break
    }
    if (open > 0) {
        pendingRandom = rest
        return
    }
    pendingRandom = ""
    if (substr(rest, 1, i) !~ /using *:/) {
        match(rest, /\(/)
        complain(file ":" randomLine, "`" substr(rest, 1, RSTART) "`: pass a generator: `using: &generator`")
    }
    checkRandom(substr(rest, i + 1))
}

END {
    if (complaints) {
        print "check-style: " complaints + 0 " problems in the code of " sources + 0 " files"
        exit 1
    }
    print "check-style: the code of " sources + 0 " files has no problems"
}
