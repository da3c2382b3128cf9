import Testing
import TextSearch

struct TextVectorTests {
  @Test func `model embeddings are quantized to a maximum magnitude of 127`() {
    let numbers = (0..<384).map { Float($0 - 100) / 1_000 }
    let expected = (0..<384).map { Int8((Double($0 - 100) * 127 / 283).rounded()) }
    #expect(TextVector(scaling: numbers)?.components == expected)
    let huge = numbers.map { $0 * 1e38 }
    #expect(TextVector(scaling: huge)?.components == expected)
  }

  @Test func `zero, non-finite, out-of-range and wrongly sized vectors are rejected`() {
    let zeros = [Float](repeating: 0, count: 384)
    #expect(TextVector(scaling: zeros) == nil)
    #expect(TextVector(scaling: [1] + zeros) == nil)
    #expect(TextVector(scaling: []) == nil)
    #expect(TextVector(scaling: [.nan] + zeros.dropLast()) == nil)
    #expect(TextVector(scaling: [1, .nan] + zeros.dropLast(2)) == nil)
    #expect(TextVector(scaling: [1, -.infinity] + zeros.dropLast(2)) == nil)
    #expect(TextVector([Int8](repeating: 0, count: 384)) == nil)
    #expect(TextVector([Int8](repeating: -128, count: 384)) == nil)
    #expect(TextVector([Int8](repeating: 1, count: 383)) == nil)
    #expect(TextVector([Int8](repeating: 1, count: 384)) != nil)
  }
}
