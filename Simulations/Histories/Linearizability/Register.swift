/// The state of one key during a search: a versioned value, or absent.
///
/// A write without a response has an unknown version. `version` is then a lower bound, and
/// `isExact` is false until an operation reveals it. Versions strictly increase, so it suffices to
/// reserve one integer per unknown write.
struct Register: Hashable {
  /// The value's number, `Register.absent` when there is none.
  var value: Int32 = Register.absent
  /// The index of the version among the key's known versions, or -1.
  var versionIndex: Int32 = -1
  /// The version, or its lower bound.
  var version: UInt64 = 0
  /// Whether `version` is exact rather than a lower bound.
  var isExact = true

  static let absent: Int32 = -1
  /// The shared value of all unknown writes that no client read.
  static let unseen: Int32 = -2
}

/// An operation's precondition and effect on the register, as far as its response reveals them.
struct RegisterStep: Hashable {
  enum Requirement: Hashable {
    /// An unconditional write.
    case anything
    case absent
    /// The key exists, with this value and version if they are known.
    case present(value: Int32?, version: UInt64?)
  }

  enum Effect: Hashable {
    case none
    case write(Int32)
    case remove
  }

  var requirement: Requirement
  var effect: Effect = .none
  /// The version of the effect; `nil` when unknown.
  var version: UInt64?
  /// The index of `version` among the key's known versions, or -1.
  var versionIndex: Int32 = -1
  /// The index of the required version among the key's known versions, or -1.
  var requiredIndex: Int32 = -1

  /// The version that the register must have, when the step names one.
  var requiredVersion: UInt64? {
    switch requirement {
    case .anything, .absent: nil
    case .present(_, let version): version
    }
  }

  /// Returns the register after this step, or `nil` if the step is not applicable.
  func applied(to register: Register) -> Register? {
    guard var next = admitted(by: register) else { return nil }
    let value: Int32
    switch effect {
    case .none: return next
    case .write(let written): value = written
    case .remove: value = Register.absent
    }
    if let version {
      guard version > next.version else { return nil }
      next.version = version
    } else {
      guard next.version < .max else { return nil }
      next.version += 1
    }
    next.value = value
    next.versionIndex = versionIndex
    next.isExact = version != nil || value == Register.absent
    return next
  }

  /// Returns the register refined by the requirement, or `nil` if the requirement is not met.
  private func admitted(by register: Register) -> Register? {
    switch requirement {
    case .anything: return register
    case .absent: return register.value == Register.absent ? register : nil
    case .present(let value, let version):
      guard register.value != Register.absent else { return nil }
      if let value, value != register.value { return nil }
      guard let version else { return register }
      if register.isExact { return version == register.version ? register : nil }
      guard version >= register.version else { return nil }
      var revealed = register
      revealed.version = version
      revealed.versionIndex = requiredIndex
      revealed.isExact = true
      return revealed
    }
  }
}
