import StateMachines

/// `[MATCH pattern] [COUNT count]` of `SCAN` and its relatives, and `[TYPE type]` of `SCAN` itself.
struct ScanOptions {
    private(set) var pattern: GlobPattern?
    private(set) var count: Int = 10
    private(set) var type: String?

    init(_ arguments: ArraySlice<ByteBuffer>, takesType: Bool) throws(CommandError) {
        var (rest, text): (ArraySlice<ByteBuffer>, ByteBuffer?) = (arguments, nil)
        while let option = rest.popFirst()?.keyword {
            switch (option, rest.popFirst()) {
            case ("match", let argument?): text = argument
            case ("count", let argument?) where try argument.integer() > 0: count = try argument.integer()
            case ("type", let argument?) where takesType: type = argument.keyword
            default: throw .syntax
            }
        }
        if let text { pattern = try GlobPattern(argument: text) }
    }
}
