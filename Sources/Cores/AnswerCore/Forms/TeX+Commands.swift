/// The supported TeX commands.
extension TeX {
  /// The replacement of each command: a literal symbol, or `{` for its argument, `/` for a
  /// fraction, `√` for a root, `|` for delimiter sizing, and `_` for a space.
  static let commands = WordTable(
    """
    { boxed fbox text textbf textit textrm textsf texttt mathrm mathbf mathit mathsf mathbb emph \
    operatorname ce
    / frac dfrac tfrac cfrac
    √ sqrt
    | left right big bigl bigr
    _ quad qquad
    ° circ degree
    × times
    · cdot
    ÷ div
    ± pm
    ∞ infty
    ≤ leq le
    ≥ geq ge
    ≠ neq ne
    ≈ approx
    → to rightarrow
    ∪ cup
    ∩ cap
    ∅ emptyset varnothing
    π pi
    α alpha
    β beta
    γ gamma
    δ delta
    ε epsilon varepsilon
    ζ zeta
    η eta
    θ theta
    κ kappa
    λ lambda
    μ mu
    ν nu
    ξ xi
    ρ rho
    σ sigma
    τ tau
    φ phi varphi
    χ chi
    ψ psi
    ω omega
    Γ Gamma
    Δ Delta
    Θ Theta
    Λ Lambda
    Ξ Xi
    Π Pi
    Σ Sigma
    Φ Phi
    Ψ Psi
    Ω Omega
    """)

  static func isGreek(_ symbol: [UInt8]) -> Bool { symbol.first == 0xce || symbol.first == 0xcf }
}
