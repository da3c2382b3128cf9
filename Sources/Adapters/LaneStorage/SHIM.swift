@_exported public import Database  // SHIM
@_exported public import Platform  // SHIM

package typealias SubmitResult = Admission  // SHIM
