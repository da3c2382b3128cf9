@_exported public import Platform  // SHIM

package typealias ControlStorageFailure = IOError  // SHIM
