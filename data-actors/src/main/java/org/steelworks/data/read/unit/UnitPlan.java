package org.steelworks.data.read.unit;

import java.util.ArrayList;
import java.util.List;

/**
 * Splits files into units at fixed byte offsets, in file order. A record or Parquet row group that crosses a boundary
 * belongs to the unit in which it starts. Planning therefore reads no data, and depends only on file names and sizes.
 */
public final class UnitPlan {
    private UnitPlan() {}

    /**
     * @param unitBytes the size of a unit. An unsplittable file is always one unit
     * @param wholeFiles whether to disable splitting
     */
    public static List<Unit> of(List<InputFile> files, long unitBytes, boolean wholeFiles) {
        List<Unit> units = new ArrayList<>();
        for (InputFile file : files) {
            boolean whole = wholeFiles || !file.isSplittable();
            long length = whole ? Math.max(1, file.bytes()) : unitBytes;
            for (long start = 0; start < file.bytes(); start += length) {
                units.add(new Unit(units.size(), file, start, Math.min(file.bytes(), start + length)));
            }
        }
        return List.copyOf(units);
    }
}
