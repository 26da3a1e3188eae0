"""The first argument is the file through which the test counts rounds and stops them: see
../application.ts.
"""

import os
import sys


def another_round(is_counted=True):
    try:
        with open(sys.argv[1], "r+") as file:
            file.seek(0, os.SEEK_END)
            file.write("." if is_counted else "")
        return True
    except FileNotFoundError:
        return False
