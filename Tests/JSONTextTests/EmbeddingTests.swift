import JSONText
import Primitives
import Testing

struct EmbeddingTests {
  private static let sample = #"{"a":[0,-1.5e+3,true,false,null,[],{}],"bcd":"é\n\u001f\"\\"}"#

  private func embedded(_ text: String) -> [UInt8] {
    var writer = JSONWriter()
    writer.embed(text)
    return writer.bytes
  }

  @Test func `compact JSON is copied, and whitespace is dropped`() {
    #expect(embedded(Self.sample) == Array(Self.sample.utf8))
    #expect(embedded("[1,\n 2]") == Array("[1,2]".utf8))
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `mutated input is embedded as JSON if valid, and otherwise as a string`(seed: UInt64) throws
  {
    var random = Xoshiro256(seed: seed)
    let noise = Array("{}[]\",:\\u0d9e-+. \nt")
    for _ in 0..<2_000 {
      var characters = Array(Self.sample)
      let index = random.next(below: characters.count)
      let inserted = (0..<random.next(below: 3)).map { _ in noise[random.next(below: noise.count)] }
      characters.replaceSubrange(index..<index + random.next(below: 2), with: inserted)
      let text = String(characters)
      let expected = (try? JSONValue.parse(Array(text.utf8))) ?? .string(text)
      #expect(try JSONValue.parse(embedded(text)) == expected, "\(text)")
    }
  }
}
