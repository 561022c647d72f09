import Causality

func write(_ text: String, to copy: inout Object, by writer: UInt64) {
    let actor = ActorID(node: NodeID(high: 0, low: writer), epoch: 1)
    copy.write(.value(ByteBuffer(string: text), contentType: ""), timestamp: .zero, seeing: .everythingHere, as: actor)
}

var (here, there) = (Object(), Object())
write("milk", to: &here, by: 1)
write("eggs", to: &there, by: 2)
here.merge(there)
print(here.siblings.count)  // 2

write("milk and eggs", to: &here, by: 1)
there.merge(here)
print(there.siblings.count)  // 1
