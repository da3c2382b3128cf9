extension SwarmGenesis {
  /// Whether its protocol version has swarms other than `main`.
  var hasVersionWithSwarms: Bool { protocolVersion >= 7 }

  /// Whether its protocol version has signed swarms. Before, any nonce was random.
  var canHaveSignatures: Bool { protocolVersion >= 8 }
}
