"""The rows of `label`: the text of their questions, and their copy with more columns."""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from numbers import Integral
from typing import Any, Protocol

from ._values import plain

Row = Mapping[Any, Any]
RowQuestion = str | Callable[[Any], str | None]
_PLACEHOLDER = re.compile(r"\{\{|\}\}|\{([^{}]+)\}")
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


class DataFrame(Protocol):
    """A pandas DataFrame, for type checkers."""

    def itertuples(self) -> Iterable[Any]: ...


class RowFault(Exception):
    """A reason to leave one row unlabelled."""


class Template:
    """The text of a row's question, with `{column}` for each cell. `{{` and `}}` are braces."""

    def __init__(self, text: str) -> None:
        self._text = text
        self.columns = [name for name in _PLACEHOLDER.findall(text) if name]
        if not self.columns:
            raise ValueError("the question names no column: expected a text such as 'Is {text} spam?'")

    def __call__(self, row: Row) -> str:
        cells = {name: _cell_text(row[_title(name, row)]) for name in self.columns}
        if not any(cell.strip() for cell in cells.values()):
            raise RowFault(f"its {self.columns[0]} is empty")
        return _PLACEHOLDER.sub(lambda match: cells[match[1]] if match[1] else match[0][0], self._text)


class Table:
    """An iterable of mappings or a DataFrame, which is read once."""

    def __init__(self, rows: Any, question: RowQuestion) -> None:
        if isinstance(rows, str | bytes | Mapping):
            raise TypeError(f"rows must be an iterable of mappings or a DataFrame, not a {type(rows).__name__}")
        self._question = Template(question) if isinstance(question, str) else question
        self._rows = rows
        self._copies: list[dict[Any, Any]] = []
        # Whoever has a DataFrame has imported pandas.
        self._is_frame = "pandas" in sys.modules and isinstance(rows, sys.modules["pandas"].DataFrame)
        if self._is_frame and isinstance(self._question, Template):
            try:
                for name in self._question.columns:
                    if list(rows.columns).count(_title(name, rows.columns)) > 1:
                        raise RowFault(f"it has several columns {name!r}")
            except RowFault as fault:
                raise ValueError(f"the question does not fit the DataFrame: {fault}") from None

    def __iter__(self) -> Iterator[object]:
        if self._is_frame:
            # Unlike `itertuples`, arrays do not widen a float32.
            for cells in zip(*(column.array for _, column in self._rows.items()), strict=True):
                yield dict(zip(self._rows.columns, cells, strict=True))
            return
        for row in self._rows:
            self._copies.append(dict(row) if isinstance(row, Mapping) else {})
            yield dict(row) if isinstance(row, Mapping) else row

    def question(self, row: object) -> str:
        """Returns the text of a row's question, or raises `RowFault`."""
        if not isinstance(row, Mapping):
            raise RowFault(f"it is a {type(row).__name__}, not a mapping")
        # `csv.DictReader` puts surplus fields here.
        if isinstance(row.get(None), list) and any(row[None]):
            raise RowFault("it has more fields than the header")
        text = self._question(row)
        if not isinstance(text, str) or not text.strip():
            raise RowFault(f"its question is {text!r}")
        # A question may have no control characters, which texts from PDF files and logs do.
        return _CONTROL.sub(" ", text.replace("\r\n", "\n").replace("\r", "\n"))

    def with_columns(self, titles: Sequence[str], added: Sequence[Sequence[Any]]) -> Any:
        """Returns a copy of the rows that were read. `added` has each row's new cells."""
        if not self._is_frame:
            titles = _distinct(titles, (title for row in self._copies for title in row))
            for row, cells in zip(self._copies, added, strict=True):
                row.update(zip(titles, cells, strict=True))
            return self._copies
        frame = self._rows.copy()
        for position, title in enumerate(_distinct(titles, frame.columns)):
            column = [cells[position] for cells in added]
            frame[title] = column
            types = {type(cell) for cell in column}
            if types == {bool, type(None)}:
                # A column of objects could not select rows.
                frame[title] = frame[title].astype("boolean")
            elif type(None) in types and _are_integers(types - {type(None)}):
                # By default, a missing value turns integers into floats.
                fits = all(abs(int(cell or 0)) < 2**63 for cell in column)
                frame[title] = sys.modules["pandas"].array(column, dtype="Int64" if fits else object)
        return frame


def _are_integers(types: Collection[type]) -> bool:
    return len(types) > 0 and all(issubclass(one, Integral) and not issubclass(one, Enum) for one in types)


def _title(name: str, titles: Collection[Any]) -> Any:
    """Returns the title of a column, ignoring case and spaces if none is equal."""
    if name in titles:
        return name
    for title in titles:
        if _folded(title) == _folded(name):
            return title
    raise RowFault(f"it has no column {name!r}; write {{{{ and }}}} for literal braces")


def _folded(title: object) -> str:
    return "".join(str(title).removeprefix("\ufeff").lower().split())


def _distinct(titles: Iterable[str], existing: Iterable[object]) -> list[str]:
    taken = {str(title).lower() for title in existing}
    names = []
    for name in titles:
        while name.lower() in taken:
            name = f"swarm_{name}"
        taken.add(name.lower())
        names.append(name)
    return names


def _cell_text(cell: object) -> str:
    if "pandas" in sys.modules and sys.modules["pandas"].isna(cell) is True:
        return ""
    try:
        value = plain(cell)
    except TypeError:
        return str(cell)
    if value is None or value != value:
        return ""
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, separators=(",", ":"))
