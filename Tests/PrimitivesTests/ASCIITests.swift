import Primitives
import Testing

struct ASCIITests {
  @Test func `one character that is not printable ASCII is found at any offset`() {
    for code in UInt8.min...UInt8.max {
      for offset in [0, 1, 14, 15, 16, 63, 64, 100] {
        let text = String(repeating: "a", count: offset) + String(Unicode.Scalar(code))
        let isPrintable = (0x20...0x7e).contains(code)
        #expect([text, text + text].allSatisfy { $0.isPrintableASCII == isPrintable })
      }
    }
  }
}
