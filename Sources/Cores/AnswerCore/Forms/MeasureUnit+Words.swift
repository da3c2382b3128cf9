/// Unit names and symbols. Each line has the canonical spelling, then the accepted ones.
extension MeasureUnit {
  /// Case-sensitive symbols, valid with or without a prefix.
  static let symbols = WordTable(
    """
    m m
    g g
    L L l
    s s sec
    A A
    V V
    W W
    J J
    N N
    Pa Pa
    Hz Hz
    Wh Wh
    eV eV
    cal cal
    bar bar
    mol mol
    Ω Ω
    B B
    bit bit
    Ah Ah
    Sv Sv
    Gy Gy
    Bq Bq
    K K
    T T
    Nm Nm N·m
    pc pc
    VA VA
    """)

  /// Symbols that require a prefix: alone, `H` is hours and `F` is Fahrenheit.
  static let prefixedSymbols = WordTable(
    """
    F F
    H H
    S S
    """)

  /// Alternative spellings. `kb`, `mb` and `gb` are omitted: they could mean bits or bytes.
  static let spellings = WordTable(
    """
    kB KB
    kbit Kbit Kb
    Mbit Mb
    Gbit Gb
    Tbit Tb
    """)

  /// Symbols accepted in any case, because no case variant is another unit.
  static let caseInsensitiveSymbols = WordTable(
    """
    m m
    g g
    s s
    A a
    V v
    W w
    J j
    N n
    km km kms
    cm cm
    kg kg kgs kilo kilos
    mg mg
    \u{3bc}g mcg
    kHz khz
    MHz mhz
    GHz ghz
    kW kw
    GW gw
    kWh kwh
    GWh gwh
    TWh twh
    kV kv
    kJ kj
    kPa kpa
    hPa hpa
    GPa gpa
    keV kev
    GeV gev
    TeV tev
    mAh mah
    kVA kva
    """)

  /// Unit names, valid with or without a spelled-out prefix.
  static let unitNames = WordTable(
    """
    m metre meter
    g gram gramme
    L litre liter
    s second
    A ampere amp
    V volt
    W watt
    J joule
    N newton
    Pa pascal
    Hz hertz hz
    Wh watthour watt-hour watt_hour wh
    eV electronvolt
    cal calorie
    bar bar
    mol mole
    Ω ohm
    B byte
    bit bit
    K kelvin
    T tesla
    F farad
    H henry
    S siemens
    Nm newton_metre newton_meter newton-metre newton-meter
    pc parsec
    """)

  /// Units without prefixes.
  static let units = WordTable(
    """
    % % percent per_cent pct
    min min minute
    h h hr hour
    day day
    week week
    month month
    year year yr
    c °c °_c c celsius degree_celsius degrees_celsius
    f °f °_f f fahrenheit degree_fahrenheit degrees_fahrenheit
    ° ° degree deg
    in in inch inches
    ft ft foot feet
    yd yd yard
    mi mi mile
    oz oz ounce
    lb lb
    tonne tonne
    ha ha hectare
    dB db decibel
    dBm dbm
    hp hp horsepower
    rpm rpm
    psi psi
    lm lm lumen
    lx lx lux
    au au astronomical_unit
    ly ly light-year light_year lightyear
    π π pi
    """)

  /// Rates written without a slash.
  static let speeds = WordTable(
    """
    km/h kmh kph kmph KMH KPH
    mi/h mph MPH
    bit/s bps
    kbit/s kbps Kbps
    Mbit/s Mbps mbps
    Gbit/s Gbps gbps
    Tbit/s Tbps
    B/s Bps
    kB/s kBps KBps
    MB/s MBps
    GB/s GBps
    TB/s TBps
    """)

  /// Currencies. A sign shared by several currencies is a unit of its own.
  static let currencies = WordTable(
    """
    $ $ dollar
    ¥ ¥
    USD usd us$ us_dollar
    CAD cad ca$ c$ canadian_dollar
    AUD aud au$ a$ australian_dollar
    NZD nzd nz$
    SGD sgd s$
    HKD hkd hk$
    EUR eur € euro
    GBP gbp £ pound_sterling pounds_sterling british_pound
    JPY jpy yen 円
    CNY cny rmb yuan renminbi 元 人民币
    INR inr ₹
    RUB rub ₽ ruble rouble рубль рубля рублей руб
    UAH uah ₴ hryvnia гривня гривні гривень грн
    PLN pln zł złoty złote złotych zloty
    KRW krw ₩ won 원
    VND vnd ₫ đ đồng dong
    BRL brl r$
    CHF chf
    BTC btc ₿ bitcoin
    """)

  /// The shared sign of each currency that has one.
  static let signs = WordTable(
    """
    $ USD CAD AUD NZD SGD HKD
    ¥ JPY CNY
    """)
}
