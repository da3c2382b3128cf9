package import Platform

extension ProcessLaunch {
  /// Keeps this process's SwarmOracle credentials, and any other variables, from the child. Every
  /// reader treats an empty variable as unset.
  package mutating func withholdCredentials(and others: String...) {
    for name in ["SWARMORACLE_TOKEN", "SWARMORACLE_SIGNING_KEY"] + others
    where Environment.value(name) != nil {
      environment[name] = ""
    }
  }
}
