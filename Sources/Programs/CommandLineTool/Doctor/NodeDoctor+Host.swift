internal import Certificates
internal import Configuration
internal import HTTPServer
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// What a node needs of its host.
extension NodeDoctor {
  /// Bytes of free disk below which nodes warn.
  private static let diskBytesMin: UInt64 = 256 << 20
  /// Files that a node opens itself; the rest of what it may open is for clients.
  private static let filesMax = 256

  var permissions: Examination {
    let findings = [directory, data].compactMap { path -> String? in
      do {
        try Files.checkWritable(path)
        return nil
      } catch {
        return "\(error): run the node as the user who owns it"
      }
    }
    return Examination("permissions", "\(directory)", findings)
  }

  var disk: Examination {
    let space = DiskSpace(of: Files.exists(data) ? data : directory)
    guard space.bytes < .max else {
      return Examination("disk", "free space unknown", ["\(directory) is not accessible"])
    }
    var findings: [String] = []
    if space.isOutOfInodes { findings.append("out of inodes: delete some files") }
    if space.bytes < NodeDoctor.diskBytesMin {
      findings.append("free up disk space, or the node will start rejecting writes")
    }
    return Examination("disk", "\(space.bytes >> 20) MiB free", findings)
  }

  var clock: Examination {
    let offsets = neighbours.map { -$0.aheadMilliseconds }.sorted()
    let own = status?["clockOffsetMilliseconds"]?.integer
    return .clock(
      aheadMilliseconds: own ?? (offsets.isEmpty ? nil : offsets[offsets.count / 2]))
  }

  var descriptors: Examination {
    let limits = "/proc/\(process.map { "\($0)" } ?? "self")/limits"
    // Without /proc, or for a process of somebody else, nothing is known.
    let text = (try? Files.read(limits)) ?? []
    let line = String(decoding: text, as: UTF8.self).split(separator: "\n")
      .first { $0.hasPrefix("Max open files") }
    // The last but one is the hard limit, up to which nodes raise theirs.
    guard let most = line?.split(separator: " ").dropLast().last.flatMap({ Int($0) }) else {
      return Examination("descriptors", "limit unknown")
    }
    let wanted = NodeDoctor.filesMax + settings.limits.apiConnections
    return Examination(
      "descriptors", "limit of \(most) open files",
      most >= wanted
        ? []
        : [
          "limits.apiConnections requires \(wanted): raise the limit"
            + " (ulimit -n, or LimitNOFILE= in the systemd unit)"
        ])
  }

  /// Whether a node that does not run could listen.
  var ports: Examination {
    var findings: [String] = []
    if PortReservation.isInUse(settings.apiListen, .tcp) {
      findings.append(
        "another process uses TCP \(settings.apiListen): stop it, or change api.listen")
    }
    for address in settings.transportListen where PortReservation.isInUse(address, .udp) {
      findings.append(
        "another process uses UDP \(address): stop it, or change transport.listen")
    }
    let all = settings.transportListen.map { "UDP \($0)" }.joined(separator: ", ")
    return Examination("ports", "TCP \(settings.apiListen), \(all)", findings)
  }

  /// The certificate of the API; `nil` when it speaks no TLS.
  var certificate: Examination? {
    guard let files = settings.apiTLS else { return nil }
    let path = Files.resolve(files.certificate, in: directory)
    // A missing file is told with the configuration.
    guard let pem = try? Files.readText(path), let dates = CertificateValidity(pem: pem) else {
      return Examination("certificate", path, ["not a valid PEM certificate"])
    }
    let now = SystemClock.wallMilliseconds
    let fortnight: UInt64 = 14 * 86_400_000
    let finding: String? =
      if now < dates.begin {
        "not valid yet: check the clock"
      } else if now > dates.end {
        "expired: replace it and send SIGHUP to the node"
      } else if dates.end - now < fortnight {
        "expires within 14 days: replace it and send SIGHUP to the node"
      } else {
        nil
      }
    // Likewise a missing key.
    let key = (try? Files.readText(Files.resolve(files.privateKey, in: directory))) ?? []
    let isPair = HTTPServerCertificate(certificatePEM: pem, privateKeyPEM: key).isUsable
    return Examination(
      "certificate", "valid until \(CalendarTime.text(milliseconds: dates.end))",
      [finding, isPair ? nil : "\(files.privateKey) does not match the certificate"].compactMap(
        \.self))
  }
}
