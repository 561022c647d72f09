import Glibc

/// What every program does first.
package enum ProgramStart {
    /// Prepares the standard descriptors and the signals, and returns the arguments after the program's name. Exits
    /// with 2 if they cannot be found.
    package static func argumentBytes(of program: String) -> [[UInt8]] {
        OutputDescriptor.prepareStandardDescriptors()
        EndingSignals.prepareProcessOne()
        guard let arguments = givenArguments ?? arguments(inFile: "/proc/self/cmdline") else {
            let message = "\(program): cannot find its arguments. Start it without LD_PRELOAD, or with /proc mounted."
            ProgramEnd.exit(2, saying: message, of: program)
        }
        return Array(arguments.dropFirst())
    }

    /// Does the same as ``argumentBytes(of:)``, and replaces invalid UTF-8.
    package static func arguments(of program: String) -> [String] {
        argumentBytes(of: program).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The arguments after the program's name, for a program that has started. Empty if they cannot be found.
    package static var arguments: [String] {
        (givenArguments ?? arguments(inFile: "/proc/self/cmdline") ?? []).dropFirst().map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// The arguments as Swift's runtime has them. It looks for them next to the environment, and finds none if a
    /// preloaded library has moved that by calling `setenv`.
    private static var givenArguments: [[UInt8]]? {
        guard CommandLine.argc > 0 else { return nil }
        return (0..<Int(CommandLine.argc)).compactMap { index in
            CommandLine.unsafeArgv[index].map { Array(UnsafeRawBufferPointer(start: $0, count: strlen($0))) }
        }
    }

    /// Returns the arguments in a file in which a zero byte follows each, or `nil` if it is not such a file.
    static func arguments(inFile path: String) -> [[UInt8]]? {
        guard let file = fopen(path, "re") else { return nil }
        defer { fclose(file) }
        var bytes: [UInt8] = []
        while let byte = UInt8(exactly: fgetc(file)) { bytes.append(byte) }
        guard ferror(file) == 0, bytes.popLast() == 0 else { return nil }
        return bytes.split(separator: 0, omittingEmptySubsequences: false).map { Array($0) }
    }
}
