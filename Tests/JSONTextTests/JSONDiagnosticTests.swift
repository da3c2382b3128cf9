import JSONText
import Testing

/// Tests of the error messages for invalid JSON.
struct JSONDiagnosticTests {
  private static func message(_ bytes: [UInt8]) -> String {
    do {
      _ = try JSONValue.parse(bytes)
      return "nothing"
    } catch {
      return error.description
    }
  }

  @Test(arguments: [
    ("", "the input is empty (line 1, column 1)"),
    ("\u{FEFF}\r\n", "the input is empty (line 2, column 1)"),
    ("{\n  \"a\": 1,\n}", "trailing comma before `}` (line 3, column 1)"),
    ("[1, 2, ]", "trailing comma before `]` (line 1, column 8)"),
    ("{\r\n  // why\r\n}", "JSON does not allow comments (line 2, column 3)"),
    ("{\r  # why\r}", "JSON does not allow comments (line 2, column 3)"),
    ("[1 /* one */]", "JSON does not allow comments (line 1, column 4)"),
    ("{\"a\": NaN}", "`NaN` is not a JSON number (line 1, column 7)"),
    ("[-Infinity]", "`-Infinity` is not a JSON number (line 1, column 3)"),
    ("[01]", "`01` is not a JSON number (line 1, column 4)"),
    ("[0x1F]", "`0x1F` is not a JSON number (line 1, column 3)"),
    ("[.5]", "`.5` is not a JSON number (line 1, column 2)"),
    ("{\"a\": True}", "`True` is written `true` in JSON (line 1, column 7)"),
    ("{\"a\": None}", "`None` is written `null` in JSON (line 1, column 7)"),
    ("{a: 1}", "the key `a` must be quoted (line 1, column 2)"),
    ("{\"a\": nope}", "the string `nope` must be quoted (line 1, column 8)"),
    ("Bern", "the string `Bern` must be quoted (line 1, column 1)"),
    ("{'a': 1}", "JSON requires double quotes, not single quotes (line 1, column 2)"),
    ("{“a”: 1}", "JSON requires plain quotes, not typographic quotes (line 1, column 2)"),
    (
      "{\"東京\": 0,9}",
      "expected a key, found a number; the decimal separator is a point (line 1, column 10)"
    ),
    ("{\"a\": 1 \"b\": 2}", "missing comma before `\"` (line 1, column 9)"),
    ("[1 2]", "missing comma before `2` (line 1, column 4)"),
    ("{\"a\" 1}", "missing colon after the key (line 1, column 6)"),
    ("{\"a\": }", "missing value before `}` (line 1, column 7)"),
    ("[1}", "expected a comma or a closing bracket, found `}` (line 1, column 3)"),
    ("<html>", "expected a value, found `<` (line 1, column 1)"),
    ("[\u{A0}1]", "unexpected character U+00A0 outside a string (line 1, column 2)"),
    ("{} {}", "unexpected data after the value (line 1, column 4)"),
    ("{\"a\": 1, \"a\": 2}", "duplicate key `a` (line 1, column 10)"),
    ("\"a\nb\"", "unescaped line break in a string; write \\n (line 1, column 3)"),
  ])
  func `errors name the cause and its location`(text: String, message: String) {
    #expect(Self.message(Array(text.utf8)) == message)
  }

  @Test func `errors identify UTF-16 and gzip input`() {
    let object = Array(#"{"a":1}"#.utf8)
    let utf16: [UInt8] = object.flatMap { byte -> [UInt8] in [byte, 0] }
    let encodings: [[UInt8]] = [[0xFF, 0xFE] + utf16, utf16, [0xFE, 0xFF, 0] + utf16.dropLast()]
    for bytes in encodings {
      #expect(Self.message(bytes) == "the input is UTF-16, not UTF-8 (line 1, column 1)")
    }
    #expect(
      Self.message([0x1F, 0x8B, 8, 0]) == "the input is compressed with gzip (line 1, column 1)")
  }

  @Test func `errors quote no long input and no terminal control characters`() {
    let long = String(repeating: "a", count: 1_000)
    #expect(Self.message(Array(long.utf8)).utf8.count < 80)
    let key = "\"\u{9B}2J\(long)\""
    let message = Self.message(Array("{\(key):1,\(key):2}".utf8))
    #expect(message.hasPrefix("duplicate key `2Jaaa"))
    #expect(message.utf8.count < 100)
  }
}
