import ProgramKit
import ProgramTestKit
import Testing

@Suite struct TableTests {
  @Test func `are as wide as their widest cells`() {
    var table = Table([("N", .right), ("NAME", .left), ("END", .left)])
    table.append(["1", "a", "x"])
    table.append(["100", "longer", "y"])
    let text = table.text(Transcript().console())
    #expect(text == "  N  NAME    END\n  1  a       x\n100  longer  y\n")
  }

  @Test func `use color only when enabled, and stay aligned`() {
    var table = Table([("A", .left), ("B", .left)])
    table.append([.init("up", .green), "x"])
    #expect(
      table.text(Transcript().console(isColored: true))
        == "\u{1B}[1mA\u{1B}[0m   \u{1B}[1mB\u{1B}[0m\n\u{1B}[32mup\u{1B}[0m  x\n")
    #expect(table.text(Transcript().console(isColored: true).withoutColor) == "A   B\nup  x\n")
  }
}
