package org.steelworks.data.clean.filter;

import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.StatisticRange;

/** Base class of filters that keep a text if one statistic lies within a range. Subclasses compute the statistic. */
abstract class RangeFilter implements Filter {
    private final String name;
    private final StatisticRange range;

    RangeFilter(String name, StatisticRange range) {
        this.name = name;
        this.range = range;
    }

    @Override
    public final String name() {
        return name;
    }

    @Override
    public final StatisticRange range() {
        return range;
    }
}
