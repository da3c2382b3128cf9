internal import JSONText
internal import Records
internal import ServiceKit

extension Route {
  /// The parameters that make a signed swarm list questions of every statement version. MCP and
  /// GraphQL send them, since their clients verify no statements.
  var parametersForAllQuestions: [JSONMember] {
    endpoint.query.fields.filter { $0.name == "statementVersion" }.map {
      JSONMember(key: $0.name, value: .number(ProtocolVersion.latest))
    }
  }
}
