"""comparable.py PORT: a tool's output without what differs between two clusters of Apache Kafka: ids, ports, times and order."""

import json
import re
import sys
from collections.abc import Iterator

MASKS = [
    (r"\s+", " "),
    (r"^\[?\d{4}-\d\d-\d\d[ T][\d:.,]+Z?\]?|^\d\d:\d\d:\d\d\.\d+", "TIME"),
    (r'(TopicId: |ClusterId: |"directoryId": ")[\w-]{22}', r"\1ID"),
    (r"(Epoch|HighWatermark|MaxFollowerLag\w*): \d+", r"\1: N"),
    (r"--bootstrap-server \S+", "--bootstrap-server BROKER"),
]


def log_dirs(line: str) -> Iterator[str]:
    for broker in json.loads(line)["brokers"]:
        for folder in broker["logDirs"]:
            where = f"{broker['broker']} {folder['logDir']}"
            yield f"{where} error {folder['error']}, {len(folder['partitions'])} partitions"
            for p in folder["partitions"]:
                yield f"{where} {p['partition']} {p['size']} lag {p['offsetLag']} future {p['isFuture']}"


def comparable(line: str, port: int) -> list[str]:
    if line.startswith("{") and '"logDirs"' in line:
        return list(log_dirs(line))
    for pattern, mask in MASKS:
        line = re.sub(pattern, mask, line).strip()
    line = re.sub(r"(?<=127\.0\.0\.1[: ])\d+", lambda m: f"PORT+{int(m[0]) - port}", line)
    line = re.sub(r"(?<=Isr: )[\d,]+", lambda m: ",".join(sorted(m[0].split(","))), line)
    if line.startswith("CurrentObservers:"):
        return [f"observer {o}" for o in re.findall(r"\{.*?\}", line)]
    return [line] if line and not re.match(r"at \S+\(|\.\.\. \d+ more", line) else []


print("\n".join(sorted(out for line in sys.stdin for out in comparable(line, int(sys.argv[1])))))
