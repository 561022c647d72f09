/// The content of an ``Object``, which its copies share until one of them changes.
///
/// A request passes an object on about twenty times. Each time then counts one reference, rather than four.
// Unchecked, because an object changes its parts only if no other has them. That also makes each access exclusive.
@usableFromInline final class ObjectParts: @unchecked Sendable {
    static let empty: ObjectParts = ObjectParts(context: CausalContext(), siblings: [], register: nil)

    @usableFromInline @exclusivity(unchecked) var context: CausalContext
    @usableFromInline @exclusivity(unchecked) var siblings: [Sibling]
    @exclusivity(unchecked) var register: Register?

    init(context: consuming CausalContext, siblings: consuming [Sibling], register: consuming Register?) {
        self.context = context
        self.siblings = siblings
        self.register = register
    }
}
