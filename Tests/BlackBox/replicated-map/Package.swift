// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "map",
    platforms: [.macOS(.v15)],
    dependencies: [.package(path: "../toystore")],
    targets: [.executableTarget(name: "map", dependencies: [.product(name: "Toystore", package: "toystore")])])
