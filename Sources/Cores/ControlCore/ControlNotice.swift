/// A notification to the state's owner about an applied command.
package enum ControlNotice: Hashable, Sendable {
  /// The history has events of this revision: wake the watches.
  case eventsAdded(revision: UInt64)
  /// A lease that waited for a lock holds it now.
  case lockGranted(name: ControlName, lease: LeaseID, token: UInt64)
  /// A lease stopped waiting for a lock without acquiring it.
  case waitEnded(name: ControlName, lease: LeaseID)
  /// A lease began a timed wait for a lock at the revision `wait`: its timer starts.
  case waitArmed(ControlWait)
  /// A lease was granted or renewed: its timer restarts.
  case leaseArmed(LeaseID, ttlMilliseconds: UInt32, renewals: UInt64)
  /// A lease ended: its timer stops.
  case leaseGone(LeaseID)
  /// A member's desired role changed.
  case memberChanged(ControlMember)
  /// A setting changed.
  case settingChanged(ControlSetting, value: UInt64)
  /// A session was evicted to stay within a limit.
  case sessionForgotten(number: UInt64)
}
