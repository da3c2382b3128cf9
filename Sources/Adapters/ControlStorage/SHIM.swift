@_exported public import Journal  // SHIM
@_exported public import Platform  // SHIM

package typealias ControlStorageFailure = IOError  // SHIM
