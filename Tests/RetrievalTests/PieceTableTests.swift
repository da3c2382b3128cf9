import Retrieval
import Testing

struct PieceTableTests {
  private static let names = ["play", "##ing", "##er", "a", "##a", "##in", "京"]

  /// Piece `n` has the weight 100 + n, and the number n - 3 in the places n and n + 128.
  private static func numbers(_ count: Int) -> [UInt8] {
    var numbers: [UInt8] = []
    for piece in 0..<count { numbers += [UInt8(100 + piece), 0] }
    for piece in 0..<count {
      var row = [UInt8](repeating: 0x88, count: 128)
      row[piece] = UInt8(piece + 5) * 17
      numbers += row
    }
    return numbers
  }

  private func table() throws -> PieceTable {
    let names = Self.names.map { $0 + "\n" }.joined()
    return try #require(PieceTable(numbers: Self.numbers(7), names: Array(names.utf8)))
  }

  @Test(arguments: [
    ("Playing player", [0, 1, 0, 2]), ("a aa aaa", [3, 3, 4, 3, 4, 4]), ("playin", [0, 5]),
    ("playx a", [3]), ("ing", []), ("x京a", [3]), ("playPlayer", [0, 0, 2]), ("", []),
  ])
  func `words are cut into the longest pieces`(text: String, expected: [Int]) throws {
    #expect(try table().pieces(of: FoldedText(text)) == expected)
  }

  @Test func `a vector is the weighted sum, scaled to 127`() throws {
    let vector = try #require(try table().vector(of: FoldedText("player player 京")))
    var expected = [Int8](repeating: 0, count: PieceTable.vectorCount)
    for place in [0, 128] {
      expected[place] = -127
      // 2 · 102 · -1, where 2 · 100 · -3 is the greatest.
      expected[place + 2] = -43
    }
    #expect(vector == expected)
  }

  @Test func `a text without known pieces has no vector`() throws {
    #expect(try table().vector(of: FoldedText("ing !")) == nil)
  }

  @Test func `sums of very many pieces do not overflow`() throws {
    var numbers = Self.numbers(7)
    numbers[6] = 255
    numbers[7] = 255
    for place in 0..<128 { numbers[14 + 3 * 128 + place] = 0x0f }
    let names = Self.names.map { $0 + "\n" }.joined()
    let table = try #require(PieceTable(numbers: numbers, names: Array(names.utf8)))
    let text = FoldedText(String(repeating: "a ", count: 10_000))
    #expect(table.pieces(of: text).count == PieceTable.pieceLimit)
    let vector = try #require(table.vector(of: text))
    #expect(vector[0..<128].allSatisfy { $0 == 111 })
    #expect(vector[128..<256].allSatisfy { $0 == -127 })
  }

  @Test func `what does not belong together is refused`() {
    let names = Array("a\nb\n".utf8)
    #expect(PieceTable(numbers: Self.numbers(2), names: names) != nil)
    #expect(PieceTable(numbers: Self.numbers(3), names: names) == nil)
    #expect(PieceTable(numbers: Self.numbers(2), names: names.dropLast()) == nil)
    #expect(PieceTable(numbers: [], names: []) == nil)
  }
}
