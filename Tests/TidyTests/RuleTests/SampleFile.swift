/// Synthetic source files for testing that each rule rejects violations and accepts valid code.
enum SampleFile {
  /// Returns a file in a core module.
  static func core(_ text: String) -> SourceFile {
    SourceFile(path: "Sources/Cores/Planted/Planted.swift", text: text)
  }

  /// Returns a file in a test module.
  static func test(_ text: String) -> SourceFile {
    SourceFile(path: "Tests/PlantedTests/Planted.swift", text: text)
  }

  /// Returns a function whose body has the given number of lines.
  static func function(lines: Int) -> String {
    "func planted() {\n" + String(repeating: "  step()\n", count: lines) + "}\n"
  }
}
