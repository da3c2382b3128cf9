package import JSONText
internal import Platform
internal import Primitives
package import ProgramKit

/// A node's status and metrics at one instant.
package struct NodeSample: Sendable {
  static let timeoutMilliseconds = 900

  let endpoint: String
  /// The node's id.
  let node: String
  /// The sampling time on the monotonic clock.
  let nanoseconds: UInt64
  /// The response to `GET /v1/status`.
  let status: JSONValue
  /// The response to `GET /metrics`.
  let metrics: MetricsView

  /// Returns `nil` if the responses are not from a node.
  package init?(endpoint: String, nanoseconds: UInt64, status: JSONValue, metrics: String) {
    guard let node = status["node"]?.string else { return nil }
    self.endpoint = endpoint
    self.node = node
    self.nanoseconds = nanoseconds
    self.status = status
    self.metrics = MetricsView(metrics)
  }

  /// Queries a node; `nil` if another kind of server responds.
  init?(at endpoint: String, _ credentials: APICredentials, milliseconds: Int) throws {
    let client = credentials.client(polling: endpoint, milliseconds: milliseconds)
    let (status, text) = (try client.get("/v1/status"), try client.text("/metrics"))
    self.init(
      endpoint: endpoint, nanoseconds: SystemClock.nanoseconds, status: status, metrics: text)
  }

  fileprivate var decoder: ResponseDecoder { ResponseDecoder(status, to: "GET /v1/status") }

  /// Whether the node knows that it was removed from its cluster.
  fileprivate func isRemoved() throws -> Bool {
    try ConditionView.all(in: decoder).contains(where: \.isRemoval)
  }
}

/// The samples of a cluster's nodes from one round of requests.
package struct ClusterSample: Sendable {
  /// The node whose view of the others is shown.
  let observer: NodeSample
  /// All nodes that responded.
  let nodes: [NodeSample]
  /// The members, as listed by `observer`.
  let members: [MemberView]
  /// The protection of each swarm, as `observer` reports it.
  let protection: [ProtectionView]
  /// A page of the open questions of the last hour.
  let questions: JSONValue?

  package init(
    observer: NodeSample, nodes: [NodeSample], members: [MemberView],
    protection: [ProtectionView] = [], questions: JSONValue? = nil
  ) {
    self.observer = observer
    self.nodes = nodes
    self.members = members
    self.protection = protection
    self.questions = questions
  }
}

/// A poller that samples a cluster through any node that responds.
package struct ClusterPoller {
  /// The maximum number of discovered nodes polled besides the seeds.
  private static let discoveredMax = 32
  /// The interval between question queries, in milliseconds; they count as agent requests.
  private static let questionsInterval = 10_000

  private let seeds: [String]
  private let credentials: APICredentials
  /// The advertised API addresses of the other members.
  private var discoveredEndpoints: [String] = []
  private var lastEndpoint: String?
  private var questions: JSONValue?
  /// The time of the next question query. It skips the first sample, or the second would count that
  /// request.
  private var questionsDue = SystemClock.milliseconds + 500

  /// Creates a poller with the user's endpoints as seeds.
  package init(_ endpoints: [String], credentials: APICredentials = APICredentials()) {
    seeds = endpoints.map(APIClient.address)
    var credentials = credentials
    // A discovered member's address must not cause the token to be sent without TLS.
    if seeds.allSatisfy({ $0.hasPrefix("https://") }) { credentials.requiresPrivateChannel = true }
    self.credentials = credentials
  }

  /// Samples all known nodes, keeping the previous observer as long as it is a member and
  /// responds. Returns `nil` if none responds. Throws if the credentials are rejected from the
  /// start.
  package mutating func sample() throws -> ClusterSample? {
    // A TLS handshake with a busy node can outlast the refresh interval.
    try sample(milliseconds: NodeSample.timeoutMilliseconds)
      ?? (lastEndpoint == nil ? sample(milliseconds: 5_000) : nil)
  }

  private mutating func sample(milliseconds: Int) throws -> ClusterSample? {
    var nodes: [NodeSample] = []
    let results = try Threads.map(seeds + discoveredEndpoints) { [credentials] endpoint in
      Result { try NodeSample(at: endpoint, credentials, milliseconds: milliseconds) }
    }
    // An unresponsive node is retried in the next round.
    for case .success(let sample?) in results
    where !nodes.contains(where: { $0.node == sample.node }) {
      nodes.append(sample)
    }
    if nodes.isEmpty, lastEndpoint == nil {
      for case .failure(let error) in results where APICredentials.areRejected(error) {
        throw error
      }
    }
    // A removed node reaches no peer, which says nothing about the peers or their swarms.
    let current = try nodes.filter { try !$0.isRemoved() }
    let previous = current.first { $0.endpoint == lastEndpoint }
    guard let observer = previous ?? current.first ?? nodes.first else { return nil }
    lastEndpoint = observer.endpoint
    // If the observer has gone down since its last response, some fields are missing for one round.
    let client = credentials.client(
      polling: observer.endpoint, milliseconds: milliseconds)
    client.consistency = "local"
    let members = try client.membersIfAvailable() ?? []
    if questionsDue <= SystemClock.milliseconds {
      questionsDue = SystemClock.milliseconds + ClusterPoller.questionsInterval
      let now = observer.status["now"]?.string.flatMap { CalendarTime.milliseconds($0) } ?? 0
      let since = CalendarTime.text(milliseconds: now - min(now, 3_600_000))
      // Without a time bound the node would scan every question ever asked.
      questions = try? client.get("/v1/questions?phase=OPEN&limit=100&since=\(since)")
    }
    let seedNodes = nodes.filter { seeds.contains($0.endpoint) }.map(\.node)
    if !members.isEmpty {
      discoveredEndpoints = members.filter { !$0.isRemoved && !seedNodes.contains($0.id) }
        .map { APICredentials.url(ofMember: $0.apiAddress, listedBy: observer.endpoint) }
        .filter { !seeds.contains($0) }.prefix(ClusterPoller.discoveredMax).map(\.self)
    }
    let protection = current.isEmpty ? [] : try ProtectionView.all(in: observer.decoder)
    return ClusterSample(
      observer: observer, nodes: nodes, members: members,
      protection: protection, questions: questions)
  }
}
