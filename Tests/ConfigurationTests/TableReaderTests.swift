import Configuration
import Testing

@Suite struct TableReaderTests {
  private static let lines = """
    question,agent,answer
    1,Ada,"Zürich, ""the"" city"
    2,Bob,Genève

    """
  private static let rows = [["1", "Ada", "Zürich, \"the\" city"], ["2", "Bob", "Genève"]]

  private static func rows(_ text: [UInt8]) throws -> [TableReader.Row] {
    var table = try TableReader(source: "t.csv", text: text)
    let header = try #require(table.header { $0.fields.starts(with: ["question", "agent"]) })
    var rows = [header]
    while let row = try table.next() { rows.append(row) }
    return rows
  }

  private static func windows1252(_ text: String) -> [UInt8] {
    text.unicodeScalars.map { $0 == "€" ? 0x80 : UInt8(truncatingIfNeeded: $0.value) }
  }

  @Test(arguments: [
    lines,
    lines.replacing(",", with: ";").replacing("h; ", with: "h, "),
    lines.replacing(",", with: "\t").replacing("h\t ", with: "h, "),
    "sep=,\n" + lines,
    "Our study; \"first\" part\n\n,,,\nIt isn't, \"finished\n" + lines,
    lines.replacing("\n", with: ",,\n"),
    lines.replacing(",", with: " , ").replacing("h ,  ", with: "h, "),
    lines.replacing("2,Bob", with: "\n , \n2,\"Bob\"") + ",,\n",
  ])
  func `parses the same in every dialect and encoding`(text: String) throws {
    for bytes in [Array(text.utf8), Self.windows1252(text), Array(text.dropLast().utf8)] {
      let rows = try Self.rows(bytes)
      #expect(
        rows.map { Array($0.fields.prefix(3)) } == [["question", "agent", "answer"]] + Self.rows)
    }
  }

  @Test func `tracks the line number of each row`() throws {
    let text = "A title\n\nquestion,agent\n\"1\n2\",a\n\n3,b"
    #expect(try Self.rows(Array(text.utf8)).map(\.line) == [3, 4, 7])
  }

  @Test func `decodes Windows-1252`() throws {
    let rows = try Self.rows(Self.windows1252("question,agent\n5 €,é\n"))
    #expect(rows[1].fields == ["5 €", "é"])
  }

  @Test func `treats a non-breaking space as a space`() throws {
    let rows = try Self.rows(Array("question,agent\n1,Ada\u{A0}L.\u{A0}\n".utf8))
    #expect(rows[1].fields == ["1", "Ada L."])
  }

  @Test func `has no header when no line names the columns`() throws {
    var table = try TableReader(source: "t.csv", text: Array("1,2\n3,4".utf8))
    #expect(table.header { $0.fields.contains("question") } == nil)
  }

  @Test(arguments: [
    ("", "t.csv: the file is empty"),
    ("PK\u{3}\u{4}\0\0", "t.csv: not a text file; export a spreadsheet as CSV"),
    ("question,agent\n1,\"a\n2,b\n", "t.csv: line 2: unterminated quote"),
    ("question,agent\n1,a\n2,\"b\"c\n", "t.csv: line 3: unexpected text after a closing quote"),
  ])
  func `reports errors with the line and the cause`(text: String, message: String) {
    let error = #expect(throws: ConfigurationError.self) { try Self.rows(Array(text.utf8)) }
    #expect(error?.description == message)
  }
}
