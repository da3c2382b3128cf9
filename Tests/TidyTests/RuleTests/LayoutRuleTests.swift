import Testing

@Suite struct LayoutRuleTests {
  @Test(arguments: [(500, 0), (501, 1)])
  func `file length is limited`(lines: Int, findings: Int) {
    let text = String(repeating: "\n", count: lines)
    #expect(LayoutRules.fileLength(SampleFile.core(text)).count == findings)
    let header = SourceFile(path: "Sources/Shims/C/c.h", text: text)
    #expect(LayoutRules.fileLength(header).count == findings)
  }

  @Test func `the manifest may have any length`() {
    let manifest = SourceFile(path: "Package.swift", text: String(repeating: "\n", count: 501))
    #expect(LayoutRules.fileLength(manifest).isEmpty)
  }

  @Test(arguments: [
    SampleFile.function(lines: 71), "struct S {\n" + SampleFile.function(lines: 71) + "}\n",
    "let text = \"}\\(f { $0 })\" // }\n" + SampleFile.function(lines: 71),
    "protocol P {\n  func a()\n  var b: Int { get }\n}\n" + SampleFile.function(lines: 71),
    "struct S {\n  init(a: () -> Int = { 1 }) {\n" + String(repeating: "\n", count: 71) + "}\n}",
    "struct S {\n  var a: Int {\n" + String(repeating: "\n", count: 71) + "}\n}",
    "let a = \"\"\"\n  }}}}\" \\(b ?? \"}\")\n  \"\"\"\n" + SampleFile.function(lines: 71),
    "let a = #\"\\\"#\n" + SampleFile.function(lines: 71),
    "func `it isn't \"}`() {" + String(repeating: "\n", count: 72) + "}",
  ])
  func `a long function is rejected`(text: String) {
    #expect(LayoutRules.scannable(SampleFile.core(text)).isEmpty)
    #expect(LayoutRules.bodyLength(SampleFile.core(text)).count == 1)
  }

  @Test(arguments: [
    SampleFile.function(lines: 70), SampleFile.function(lines: 40) + SampleFile.function(lines: 40),
    "struct S {\n" + String(repeating: "  let a = 1\n", count: 80) + "}\n",
    "func f() {\n  let text = \"}\"\n}\n" + String(repeating: "// }\n", count: 80),
  ])
  func `a short function passes`(text: String) {
    #expect(LayoutRules.scannable(SampleFile.core(text)).isEmpty)
    #expect(LayoutRules.bodyLength(SampleFile.core(text)).isEmpty)
  }

  @Test(arguments: [(70, 0), (71, 1)])
  func `the length of a C function is limited`(lines: Int, findings: Int) {
    let body = String(repeating: "  if (x == '{') { f(\"}\"); }\n", count: lines)
    let text = "struct s { int a; };\nstatic int f(int x)\n{\n" + body + "}\n"
    let file = SourceFile(path: "Sources/Shims/C/c.c", text: text)
    #expect(LayoutRules.bodyLength(file).count == findings)
  }

  @Test(arguments: [
    "func f() {", "let a = \"open", "/* open", "}", "let a = \"\\(f\"", "let a = `open",
    "let a = [1, 2", "#/open",
  ])
  func `a file with unbalanced delimiters is rejected`(text: String) {
    #expect(LayoutRules.scannable(SampleFile.core(text)).count == 1)
  }

  @Test(arguments: ["\tlet a = 1\n", "let a = 1 \n", "let a = 1", "let a = 1\n\n", "a\r\n"])
  func `stray whitespace is rejected`(text: String) {
    #expect(LayoutRules.whitespace(SampleFile.core(text)).count == 1)
  }

  @Test(arguments: ["let a = 1\n", "let a = 1\n\nlet b = 2\n", ""])
  func `clean text passes`(text: String) {
    #expect(LayoutRules.whitespace(SampleFile.core(text)).isEmpty)
  }

  @Test(arguments: [
    ("a.swift", 100, 0), ("a.swift", 101, 1), ("a.c", 101, 1), ("a.md", 120, 0), ("a.md", 121, 1),
    (".ci/run", 101, 1), ("a.json", 300, 0),
  ])
  func `line width is limited`(path: String, width: Int, findings: Int) {
    let file = SourceFile(path: path, text: String(repeating: "é", count: width) + "\n")
    #expect(LayoutRules.columns(file).count == findings)
  }

  @Test func `links, tables and code blocks of documents may be wide`() {
    let wide = String(repeating: "w", count: 130)
    let text = "| \(wide) |\n```\n\(wide)\n```\n[a](\(wide))\nhttps://\(wide)\n"
    #expect(LayoutRules.columns(SourceFile(path: "a.md", text: text)).isEmpty)
  }
}
