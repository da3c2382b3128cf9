/// A no-op with which an idle validator advances the ledger's watermark. Only the timestamp and the
/// causal context of its bundle matter.
package struct Tick: OperationBody {
  package init() {}

  var header: OperationHeader {
    OperationHeader(tag: 84, author: nil)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {}
}
