package import Records

/// The transport of a membership message.
package enum MembershipChannel: Hashable, Sendable {
  /// May lose, duplicate or reorder messages, of up to `MembershipMessage.datagramBytesMax`.
  case datagram
  /// Delivers in order while the connection lasts.
  case reliable
}

/// An input of `Membership`.
package enum MembershipEvent: Sendable {
  /// The current member list, with or without this node. Removed nodes stay removed.
  case setMembers([KnownMember])
  /// A node was removed from the cluster, until it is restored.
  case removed(NodeID)
  /// A node's removal, if any, was undone.
  case restored(NodeID)
  /// This node's attributes changed; they are announced under a new incarnation.
  case setAttributes(MemberAttributes)
  /// This node's load changed; peers learn it with the next messages.
  case setLoad(UInt16)
  /// A connection to a node is up.
  case connected(NodeID)
  /// A connection to a node was lost.
  case disconnected(NodeID)
  /// A node's host reported that no process is listening.
  case crashHint(NodeID)
  /// A node's connection was refused. Its attributes are recorded, but it does not count as alive.
  case refused(NodeID, MemberAttributes)
  /// Another protocol no longer receives from a node, which is then probed out of turn.
  case silent(NodeID)
  /// A message arrived from a sender that the connection has authenticated.
  case received(MembershipMessage, from: NodeID, over: MembershipChannel)
  /// Incarnations up to this one are reserved on the disk.
  case incarnationPersisted(UInt64)
  /// This node is shutting down and announces its departure.
  case leave
  /// `nextDeadline` has passed.
  case deadline
}
