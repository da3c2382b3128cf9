extension PythonCode {
  /// Writes a class for each type of event, and the unions that `type` discriminates.
  mutating func writeEvents() {
    line("\n\nclass _RoomEvent(TypedEvent):")
    line("    \"\"\"Lets code that does not narrow by `type` read any field of any event.\"\"\"\n")
    let names = Set(ClientEvent.topics.flatMap(\.fields).map(\.name.inSnakeCase))
    line("    if TYPE_CHECKING:")
    for name in names.subtracting(["id"]).sorted() { line("        \(name): Any") }
    // In the released SDK, topic events raise AttributeError for an absent field, and callers test
    // for that with `hasattr`.
    for event in ClientEvent.topics { write(event, base: "_RoomEvent", absentIsNone: false) }
    for event in ClientEvent.watches { write(event, base: "TypedEvent", absentIsNone: true) }
    line("\n\nRoomEvent = \(ClientEvent.topics.map(\.name).joined(separator: " | "))")
    line("WatchEvent = \(ClientEvent.watches.map(\.name).joined(separator: " | "))")
  }

  private mutating func write(_ event: ClientEvent, base: String, absentIsNone: Bool) {
    let option = absentIsNone ? ", absent_is_none=True" : ""
    line("\n\nclass \(event.name)(\(base), tag=\"\(event.type)\"\(option)):")
    line("    type: Literal[\"\(event.type)\"]")
    for field in event.fields {
      let type = PythonCode.result(field.type)
      let name = field.name.inSnakeCase
      line("    \(name): \(type)\(!field.isRequired && absentIsNone ? " | None" : "")")
      if !field.isRequired && !absentIsNone {
        line("    \"\"\"May be absent: use `getattr(event, '\(name)', None)`.\"\"\"")
      }
    }
  }
}
