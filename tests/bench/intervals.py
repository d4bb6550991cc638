"""95 % confidence intervals of the ratios that `paired` measures."""

import math
import statistics

# Student's t at 97.5 %, by degrees of freedom. The next lower entry applies.
T_QUANTILES = {1: 12.71, 2: 4.30, 3: 3.18, 4: 2.78, 5: 2.57, 6: 2.45, 8: 2.31, 10: 2.23, 15: 2.13,
               20: 2.09, 30: 2.04}


def median_interval(values):
    """The order statistics that enclose the true median, whatever the distribution."""
    count, rank, ordered = len(values), 0, sorted(values)
    tail = 1
    while (tail := tail + math.comb(count, rank + 1)) * 40 <= 2**count:
        rank += 1
    return ordered[rank], ordered[-1 - rank]


def mean_margin(groups):
    """Half the width of the interval of the mean of the groups' means (Welch-Satterthwaite)."""
    variances = [(statistics.variance(group) / len(group), len(group) - 1) for group in groups]
    total = sum(variance for variance, _ in variances)
    if total == 0:
        return 0
    freedom = round(total**2 / sum(variance**2 / own for variance, own in variances), 6)
    quantile = min(value for least, value in T_QUANTILES.items() if least <= freedom)
    return quantile * math.sqrt(total) / len(groups)


def describe_mean(groups):
    """Each group has one measurement's ratios from independent boots, and the same weight."""
    logs = [[math.log(ratio) for ratio in group] for group in groups]
    mean = statistics.mean(map(statistics.mean, logs))
    text = f"geometric mean {math.exp(mean):.3f}"
    if min(map(len, logs)) < 2:
        return text
    margin = mean_margin(logs)
    return f"{text} ({math.exp(mean - margin):.3f} to {math.exp(mean + margin):.3f})"
