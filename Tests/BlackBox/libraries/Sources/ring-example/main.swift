import Ring

let ring = HashRing(names: ["ash", "birch", "cedar", "elm"])
print(ring.owners(of: "cart"))  // ["cedar", "elm", "ash"]

let grown = HashRing(names: ["ash", "birch", "cedar", "elm", "fir"])
let moved = (1...1000).count { grown.owners(of: "\($0)").contains("fir") }
print("fir gets \(moved) of 3000 copies")  // fir gets 606 of 3000 copies
