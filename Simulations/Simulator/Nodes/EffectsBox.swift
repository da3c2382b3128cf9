internal import NodeCore

/// A box that lets effects be passed around without copying.
final class EffectsBox {
  var value = NodeEffects()
}
