package org.steelworks.data.clean.flow;

import java.util.HashMap;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.steelworks.data.read.unit.InputFile;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitTally;

/**
 * The offset of each unit in its file, in lines or records. Converts unit-relative numbers when the units are merged.
 */
record UnitStarts(Map<Integer, Long> before) {
    UnitStarts {
        before = Map.copyOf(before);
    }

    /**
     * @param tallies the tallies of all units of the plan
     * @param counted selects the count to sum, such as the number of records
     */
    static UnitStarts of(PreparePlan plan, Map<Integer, UnitTally> tallies, ToLongFunction<UnitTally> counted) {
        Map<Integer, Long> before = new HashMap<>();
        InputFile file = null;
        long sum = 0;
        for (Unit unit : plan.units()) {
            sum = unit.file().equals(file) ? sum : 0;
            file = unit.file();
            before.put(unit.number(), sum);
            sum += counted.applyAsLong(tallies.get(unit.number()));
        }
        return new UnitStarts(before);
    }

    long of(Unit unit) {
        return before.get(unit.number());
    }
}
