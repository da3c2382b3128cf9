internal import Certificates
internal import Configuration
internal import HTTPServer
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// The checks of a node's host.
extension NodeDoctor {
  /// Bytes of free disk below which nodes warn.
  private static let diskBytesMin: UInt64 = 256 << 20
  /// File descriptors that a node uses itself; the rest of its limit is for clients.
  private static let filesMax = 256

  var permissions: CheckResult {
    let findings = [directory, data].compactMap { path -> String? in
      do {
        try Files.checkWritable(path)
        return nil
      } catch {
        return "\(error): run the node as the user who owns it"
      }
    }
    return CheckResult("permissions", "\(directory)", findings)
  }

  var disk: CheckResult {
    let space = DiskSpace(of: Files.exists(data) ? data : directory)
    guard space.bytes < .max else {
      return CheckResult("disk", "free space unknown", ["\(directory) is not accessible"])
    }
    var findings: [String] = []
    if space.isOutOfInodes { findings.append("out of inodes: delete some files") }
    if space.bytes < NodeDoctor.diskBytesMin {
      findings.append("free up disk space, or the node will start rejecting writes")
    }
    return CheckResult("disk", "\(space.bytes >> 20) MiB free", findings)
  }

  var clock: CheckResult {
    let offsets = peerProbes.map { -$0.aheadMilliseconds }.sorted()
    let reportedOffset = status?.clockOffsetMilliseconds
    return .clock(
      aheadMilliseconds: reportedOffset ?? (offsets.isEmpty ? nil : offsets[offsets.count / 2]))
  }

  var descriptors: CheckResult {
    let limits = "/proc/\(process.map { "\($0)" } ?? "self")/limits"
    // The limit is unknown without /proc, or for another user's process.
    let text = (try? Files.read(limits)) ?? []
    let line = String(decoding: text, as: UTF8.self).split(separator: "\n")
      .first { $0.hasPrefix("Max open files") }
    // The second-to-last column is the hard limit, to which nodes raise their soft limit.
    guard let hardLimit = line?.split(separator: " ").dropLast().last.flatMap({ Int($0) }) else {
      return CheckResult("descriptors", "limit unknown")
    }
    let required = NodeDoctor.filesMax + settings.limits.apiConnections
    return CheckResult(
      "descriptors", "limit of \(hardLimit) open files",
      hardLimit >= required
        ? []
        : [
          "limits.apiConnections requires \(required): raise the limit"
            + " (ulimit -n, or LimitNOFILE= in the systemd unit)"
        ])
  }

  /// The check that a stopped node's ports are free.
  var ports: CheckResult {
    var findings: [String] = []
    if PortReservation.isInUse(settings.apiListen, .tcp) {
      findings.append(
        "another process uses TCP \(settings.apiListen): stop it, or change api.listen")
    }
    for address in settings.transportListen where PortReservation.isInUse(address, .udp) {
      findings.append(
        "another process uses UDP \(address): stop it, or change transport.listen")
    }
    let udpPorts = settings.transportListen.map { "UDP \($0)" }.joined(separator: ", ")
    return CheckResult("ports", "TCP \(settings.apiListen), \(udpPorts)", findings)
  }

  /// The check of the API certificate; `nil` without TLS.
  var certificate: CheckResult? {
    guard let files = settings.apiTLS else { return nil }
    let path = Files.resolve(files.certificate, in: directory)
    // A missing file is reported by the configuration check.
    guard let pem = try? Files.readText(path), let dates = CertificateValidity(pem: pem) else {
      return CheckResult("certificate", path, ["not a valid PEM certificate"])
    }
    let now = SystemClock.wallMilliseconds
    let finding: String? =
      if now < dates.begin {
        "not valid yet: check the clock"
      } else if now > dates.end {
        "expired: replace it"
      } else if dates.end - now < CertificateValidity.warningMilliseconds {
        "expires within 14 days: replace it"
      } else {
        nil
      }
    // A missing key is also reported by the configuration check.
    let key = (try? Files.readText(Files.resolve(files.privateKey, in: directory))) ?? []
    let isPair = HTTPServerCertificate(certificatePEM: pem, privateKeyPEM: key).isUsable
    return CheckResult(
      "certificate", "valid until \(CalendarTime.text(milliseconds: dates.end))",
      [finding, isPair ? nil : "\(files.privateKey) does not match the certificate"].compactMap(
        \.self))
  }
}
