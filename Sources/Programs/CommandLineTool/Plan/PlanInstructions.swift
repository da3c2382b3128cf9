internal import Platform
internal import Configuration
internal import ProgramKit

/// The deployment instructions that `cluster plan` prints.
struct PlanInstructions {
  private static let service = "/var/lib/swarmoracle"

  private let plan: ClusterPlan
  private let directory: String
  private let file: ClusterFile
  private let isRestored: Bool

  init(_ plan: ClusterPlan, directory: String, isRestored: Bool) throws {
    self.isRestored = isRestored
    self.plan = plan
    self.directory = directory
    file = try ClusterFile(in: directory)
  }

  func text(_ console: Console) -> String {
    if let helm = plan.helm { return helm.instructions(file, in: directory) }
    var table = Table([("NODE", .left), ("PEERS (UDP)", .left), ("API (TCP)", .left)])
    for node in file.nodes {
      table.append([.init("node-\(node.index)"), .init(node.quic), .init(node.api)])
    }
    let path = ShellText.quoted(directory)
    return """
      \(table.text(console))
      \(plan.isEncrypted ? keySteps : "")\(plan.isByName ? dnsSteps : sshSteps)

      Then delete the node keys from this host: rm -r \(path)/node-*
      From any host that can reach the nodes: \(ThisProgram.name) cluster status --dir \(path)
      To save it for all commands: \
       \(ThisProgram.name) context add \(plan.bootstrap.cluster) --dir \(path)
      Keep \(OperatorKey.fileName) off the nodes: member add and member replace sign with it.

      \(backupSteps)
      \(plan.isSecure ? secureSteps : "")
      """
  }

  /// The instructions for copying the master keys separately from the data.
  private var keySteps: String {
    let lines = zip(plan.hosts, file.nodes).map { host, node in
      "  tar -C \(ShellText.quoted(directory)) -c master-keys/node-\(node.index).key | "
        + "ssh root@\(host.name) 'runuser -u swarmoracle -- tar -xkC \(PlanInstructions.service)'\n"
    }
    return """
      Each node needs its master key, as the systemd credential master.key or in the directory
      master-keys beside its own. Keep a copy. On the disk of the data, it protects only copies
      of the node directory.
      \(plan.isByName ? "" : lines.joined())

      """
  }

  /// The instructions for keeping backups that survive the loss of every host.
  private var backupSteps: String {
    let archives = BackupSettings.standard.directory
    let secret = ShellText.quoted(Files.resolve(ArchiveSecret.fileName, in: directory))
    // Among the lost cluster's archives, the next restore could not tell which cluster is meant.
    let destination = isRestored ? "\(archives)-\(file.cluster.prefix(8))" : archives
    let copies = zip(plan.hosts, file.nodes).map { host, node in
      let name = "node-\(node.index)"
      let address = host.name.contains(":") ? "[\(host.name)]" : host.name
      return "  rsync -a --mkpath root@\(address):\(PlanInstructions.service)/\(name)/\(archives)/ "
        + "\(destination)/\(name)\n"
    }
    return """
      Each node backs up to the directory \(archives) in its own: main every five minutes, and other
      swarms at their own intervals. Copy those off the hosts regularly\
      \(plan.isByName ? ".\n" : ", for example from cron:\n" + copies.joined())\
      Only \(secret) decrypts them: keep a spare copy, off the nodes.
      """
  }

  /// The client setup for a secure cluster.
  private var secureSteps: String {
    func path(_ name: String) -> String { ShellText.quoted(Files.resolve(name, in: directory)) }
    let urls = ShellText.quoted(file.nodes.map(\.api).joined(separator: ","))
    var lines = ["export SWARMORACLE_API=\(urls)"]
    var secrets = path(OperatorToken.fileName)
    var trust = ""
    if plan.authority != nil {
      let certificate = path(APICredentials.authorityFileName)
      lines.append("export SSL_CERT_FILE=\(certificate)")
      secrets += " and \(path(PrivateAuthority.keyFileName))"
      trust = "SSL_CERT_FILE replaces the system's CAs; for one command, use --ca-file instead.\n"
    }
    lines.append(
      "\(ThisProgram.name) agent register --name first --save first.token --token-file "
        + path(OperatorToken.fileName))
    return """

      Only the operator can register agents, and every read requires a token:

      \(lines.joined(separator: "\n"))

      \(trust)Keep \(secrets) secret and backed up: no node has a copy.

      """
  }

  /// The instructions for reachable hosts with the package installed.
  private var sshSteps: String {
    let lines = zip(plan.hosts, file.nodes).map { host, node in
      let name = "node-\(node.index)"
      let archive = ShellText.quoted("\(node.dir).tar")
      let isArchive = Files.exists("\(node.dir).tar")
      let source = isArchive ? "" : "tar -C \(ShellText.quoted(directory)) -c \(name) | "
      let command =
        "runuser -u swarmoracle -- tar -xkC \(PlanInstructions.service)"
        + " && systemctl enable --now swarmoracle@\(name)"
      return "\(source)ssh root@\(host.name) '\(command)'" + (isArchive ? " <\(archive)" : "")
    }
    let key = plan.isEncrypted ? " and its master key" : ""
    return """
      On hosts with the package installed, these commands copy and start each node:

      \(lines.joined(separator: "\n"))

      Otherwise, copy each directory\(key) to its host and start it there:
      \(ThisProgram.name) node start --dir node-1
      """
  }

  /// The instructions for hosts that do not exist yet.
  private var dnsSteps: String {
    """
    Copy each node to its host, and start it with that host's address:
    \(ThisProgram.name) node start --dir node-1 --advertise ADDRESS
    """
  }
}
