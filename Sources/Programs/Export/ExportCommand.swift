package import ProgramKit
internal import Platform
internal import Configuration
internal import LedgerService
internal import Postgres
internal import JetStream
internal import Records
internal import JSONText
internal import Glibc

/// The `export` command.
package enum ExportCommand {
  /// Its description and entry point.
  package static let command = Subcommand(
    "export", group: .backup, summary: "Copy final rows to PostgreSQL, NATS or a program",
    details: """
      Copies the swarm's history, then follows it. The sink holds the cursor, so the
      exporter can be killed and started again at any time; run two for failover. With
      --name, which needs the token of agent register --exporter, retention waits
      for it and nodes warn when it lags. Exits with 1 rather than skip rows.
      """,
    options: [
      .value("postgres", "CONNINFO", "a libpq connection string or URI"),
      .value("schema", "NAME", "its schema (default: swarmoracle_SWARM)"),
      .value("nats", "URL,...", "NATS servers with JetStream"),
      .value("stream", "NAME", "their stream (default: swarmoracle_SWARM)"),
      .value("creds", "FILE", "a NATS credentials file"),
      .value("nats-cert", "FILE", "a TLS client certificate for NATS"),
      .value("nats-key", "FILE", "its private key (default: in the same file)"),
      .value("nats-user", "NAME", "a NATS user"),
      .value("nats-password-file", "FILE", "the file that holds its password"),
      .value("exec", "COMMAND", "a shell command that reads each page as JSON lines"),
      .value("cursor-file", "FILE", "the file that holds the cursor of --exec"),
      .value("tables", "NAME,...", "the tables to export (default: all)"),
      .flag("no-text", "leave out all text that users wrote"),
      .value("after", "CURSOR", "ignore the sink's cursor; also 0 or oldest"),
      .flag("restored", "continue a sink after several restores of its swarm"),
      .flag("once", "exit at the current head"),
      .value("name", "NAME", "register under this name"),
      .value("unregister", "NAME", "remove a registered name and exit"),
      .value("metrics", "HOST:PORT", "serve Prometheus metrics"),
      APIOptions.api, APIOptions.tokenFile, APIOptions.caFile,
    ],
    examples: [
      Subcommand.Example("export --postgres dbname=history", "follow the local cluster"),
      Subcommand.Example("export --exec cat --cursor-file cursor --once", "print new rows"),
    ]
  ) { arguments, console in
    if let name = arguments.value("unregister") { return try unregister(name, arguments, console) }
    let (open, selection) = try (sink(arguments, console), selection(arguments))
    if let text = arguments.value("after"), text != "0", text != "oldest", ChangeCursor(text) == nil
    {
      throw UsageError("--after is '\(text)': expected a cursor, 0 or oldest")
    }
    let (credentials, status) = (try APIOptions.credentials(arguments), Monitor(ExportStatus()))
    if let text = arguments.value("metrics") {
      guard let address = NetworkAddress(text) else {
        throw UsageError("--metrics is '\(text)': expected an address such as 127.0.0.1:9187")
      }
      try ExportStatus.serve(status, at: address)
    }
    // libnats writes to sockets that the server may have closed.
    signal(SIGPIPE, SIG_IGN)
    let addresses = try APIOptions.endpoints(arguments)
    let heartbeat = ExportHeartbeat(
      credentials: credentials, endpoints: addresses, name: arguments.value("name"), status: status,
      console: console)
    var exporter = Exporter(
      source: FeedSource(addresses, credentials, selection: selection.query), selection: selection,
      open: open,
      heartbeat: heartbeat,
      start: arguments.value("after"), acceptsRestore: arguments.has("restored"),
      isOnce: arguments.has("once"), status: status,
      console: console)
    try exporter.run()
    return ExitStatus.success
  }

  private static func unregister(_ name: String, _ arguments: ArgumentList, _ console: Console)
    throws -> Int32
  {
    let client = try APIOptions.credentials(arguments).client(APIOptions.endpoints(arguments))
      .followingFailoverRule()
    guard
      try client.get("/v1/ledger/retention")["exporters"]?.array?.contains(where: {
        $0["name"]?.string == name
      }) == true
    else { throw WorkFailure("no exporter is registered as '\(name)'") }
    _ = try client.send("DELETE", "/v1/ledger/exporters/\(APIClient.escaped(name))")
    console.line("unregistered \(name)")
    return ExitStatus.success
  }

  /// Names every table, so that a newer node sends none that this release would drop.
  private static func selection(_ arguments: ArgumentList) throws -> FeedSelection {
    let allTables = FeedTable.all.map(\.name)
    let tables =
      arguments.value("tables")?.split { $0 == "," || $0 == " " }.map(String.init) ?? allTables
    guard !tables.isEmpty, tables.allSatisfy(allTables.contains) else {
      throw UsageError("--tables takes some of \(allTables.joined(separator: ","))")
    }
    return FeedSelection(
      tables: allTables.filter((tables + [FeedTable.erasures.name]).contains),
      omitsText: arguments.has("no-text"))
  }

  /// Rereads the files for each connection, so that they can be rotated.
  private static func natsCredentials(_ arguments: ArgumentList) throws
    -> JetStreamConnection.Credentials
  {
    var credentials = JetStreamConnection.Credentials()
    for file in ["creds", "nats-cert", "nats-key"].compactMap({ arguments.value($0) }) {
      _ = try Files.read(file)
    }
    credentials.file = arguments.value("creds")
    if let key = arguments.value("nats-key") ?? arguments.value("nats-cert") {
      credentials.certificate = (try arguments.required("nats-cert"), key)
    }
    if arguments.value("nats-user") != nil || arguments.value("nats-password-file") != nil {
      credentials.login = try (
        arguments.required("nats-user"), SecretFile.read(arguments.required("nats-password-file"))
      )
    }
    return credentials
  }

  /// Connects, and explains the errors whose text hides their cause.
  private static func connect(to urls: String, stream: String, _ arguments: ArgumentList) throws
    -> JetStreamConnection
  {
    do {
      return try JetStreamConnection(
        urls: urls, stream: stream, credentials: natsCredentials(arguments))
    } catch var error as JetStreamError {
      if ["PONG", "bad certificate", "certificate required"].contains(where: {
        error.description.contains($0)
      }) {
        error.description += "; the server may require a valid --nats-cert"
      } else if error.description.contains("Auth"), urls.contains("%") {
        error.description += "; instead of a percent-encoded password, use --nats-password-file"
      }
      throw error
    }
  }

  private static func sink(_ arguments: ArgumentList, _ console: Console) throws -> () throws ->
    any Sink
  {
    let kinds = ["postgres", "nats", "exec"].filter {
      arguments.value($0)?.allSatisfy(\.isWhitespace) == false
    }
    guard kinds.count == 1, let target = arguments.value(kinds[0]) else {
      throw UsageError("give exactly one of --postgres, --nats and --exec")
    }
    for (option, kind) in [
      ("schema", "postgres"), ("stream", "nats"), ("creds", "nats"), ("cursor-file", "exec"),
      ("nats-cert", "nats"), ("nats-key", "nats"), ("nats-user", "nats"),
      ("nats-password-file", "nats"),
    ] where arguments.value(option) != nil && kind != kinds[0] {
      throw UsageError("--\(option) requires --\(kind)")
    }
    let swarm = arguments.swarm ?? "main"
    let name =
      arguments.value("schema") ?? arguments.value("stream") ?? "swarmoracle_"
      + swarm.replacing("-", with: "_")
    guard (1...63).contains(name.count),
      name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0)) })
    else {
      throw UsageError(
        "'\(name)' is no name for a schema or stream: use up to 63 of A-Z a-z 0-9 _ -")
    }
    if kinds == ["postgres"] {
      // The error does not quote the string, which may contain a password.
      guard PostgresConnection.isValid(target) else {
        throw UsageError("--postgres takes a string such as 'host=db dbname=history', or a URI")
      }
      return { try PostgresSink(target, schema: name) }
    }
    if kinds == ["nats"] {
      _ = try natsCredentials(arguments)
      return {
        try JetStreamSink(connect(to: target, stream: name, arguments), swarm: swarm, console)
      }
    }
    let file = try arguments.required("cursor-file")
    _ = try ProgramSink(target, cursorFile: file, console).checkpoint
    return { try ProgramSink(target, cursorFile: file, console) }
  }
}
