extension FullScenario {
  /// Takes the statements that a command has composed.
  package init(name: String, seed: UInt64, statements: [String]) {
    self.name = name
    self.seed = seed
    self.statements = statements
  }
}
