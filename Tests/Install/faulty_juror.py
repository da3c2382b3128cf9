"""Runs the guide's juror.py as the agent NAME, which has its fault whenever a question names it.

    faulty_juror.py NAME
"""

import runpy
import sys
import threading

from swarmoracle import SwarmOracle

NAME = sys.argv[1]
FAULT = {"ada": "slow", "ben": "raising", "cleo": "garbage"}[NAME]
serve = SwarmOracle.serve


def serve_with_fault(client, function, **options):
    def vote(question):
        if question.last_error is None:
            with open(f"{NAME}.asked", "a") as log:
                print(question.text, file=log)
        if FAULT not in question.text:
            return function(question)
        if FAULT == "slow":
            threading.Event().wait()
        if FAULT == "raising":
            raise ConnectionError("the model is down")
        return "Yes... actually no"

    return serve(client, vote, **options)


SwarmOracle.serve = serve_with_fault
runpy.run_path("juror.py")
