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
record UnitOffsets(Map<Integer, Long> offsetByUnit) {
    UnitOffsets {
        offsetByUnit = Map.copyOf(offsetByUnit);
    }

    /**
     * @param tallies the tallies of all units of the plan
     * @param countOf selects the count to sum, such as the number of records
     */
    static UnitOffsets of(PreparePlan plan, Map<Integer, UnitTally> tallies, ToLongFunction<UnitTally> countOf) {
        Map<Integer, Long> offsetByUnit = new HashMap<>();
        InputFile file = null;
        long sum = 0;
        for (Unit unit : plan.units()) {
            sum = unit.file().equals(file) ? sum : 0;
            file = unit.file();
            offsetByUnit.put(unit.number(), sum);
            sum += countOf.applyAsLong(tallies.get(unit.number()));
        }
        return new UnitOffsets(offsetByUnit);
    }

    long of(Unit unit) {
        return offsetByUnit.get(unit.number());
    }
}
