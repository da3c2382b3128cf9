internal import Configuration
internal import ControlCore
internal import ProgramKit
internal import ServiceKit
internal import SwarmRuntime

extension NodeDoctor {
  /// The check of what other hosts get from the API.
  func network(_ node: NodeConfiguration) -> CheckResult {
    guard settings.needsProtection(under: node.accessPolicy) else {
      let state = settings.apiListen.isLoopback ? "loopback only" : "insecure, as you chose"
      return CheckResult("network", "\(settings.apiURL), \(state)")
    }
    var findings: [String] = []
    // A running node reports this itself.
    if process == nil, !isClosed(node) {
      findings.append(ConditionReport(.loopbackOnly, sinceMilliseconds: 0).text)
    }
    if settings.apiTLS == nil {
      findings.append(
        "tokens cross the network in plain text: issue a certificate with '\(ThisProgram.name) "
          + "cluster credentials' and set api.certificateFile and api.privateKeyFile in node.json, "
          + #"or accept that with "insecure": true"#)
    }
    return CheckResult("network", settings.apiURL, findings)
  }

  /// Whether a stopped node requires tokens for registration and reads.
  private func isClosed(_ node: NodeConfiguration) -> Bool {
    if let policy = node.accessPolicy, policy.isClosed { return true }
    // The configuration and data checks report unreadable files.
    let copies = (try? Survivor.all(of: node, isRunning: false)) ?? []
    let stored = (copies.first?.log?.state ?? ControlState()).settings
    let closesRegistration = settings.access.closesRegistration || stored.isOn(.registration)
    return closesRegistration && (settings.access.closesReads || stored.isOn(.reads))
  }
}
