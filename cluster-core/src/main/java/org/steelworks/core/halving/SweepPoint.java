package org.steelworks.core.halving;

import java.util.List;
import java.util.Optional;

/**
 * A job's place in a sweep with halving, as it was submitted. Journals store it, so fields may only be added.
 *
 * @param sweep tells the sweeps of one group apart
 * @param factor each round keeps one in so many settings
 * @param index from 0, below {@code points}
 * @param setting from 0, below {@code settings}. Points that differ only in their seed have the same one
 */
public record SweepPoint(String sweep, int factor, int index, int points, int setting, int settings) {
    /** The verdicts of a round are one journal write. */
    public static final int MAX_POINTS = 256;

    private static final int MAX_NAME_LENGTH = 200;

    public HalvingSchedule schedule() {
        return new HalvingSchedule(factor, settings);
    }

    /** The values as text for the digest of a request, which journals store. */
    public String identity() {
        return sweep + " " + List.of(factor, index, points, setting, settings);
    }

    /** Returns why these values describe no point, if so. */
    public Optional<String> problem() {
        if (sweep.isBlank() || sweep.length() > MAX_NAME_LENGTH) {
            return Optional.of("sweep must have 1 to " + MAX_NAME_LENGTH + " characters");
        } else if (factor < 2) {
            return Optional.of("factor must be at least 2");
        } else if (settings < 2 || settings > points || points > MAX_POINTS) {
            return Optional.of("settings must be from 2 to points, and points at most " + MAX_POINTS);
        } else if (index < 0 || index >= points || setting < 0 || setting >= settings) {
            return Optional.of("index must be from 0 to below points, and setting from 0 to below settings");
        }
        return Optional.empty();
    }

    /** Whether one sweep can have both points. */
    public boolean fitsBeside(SweepPoint other) {
        return index != other.index && points == other.points && schedule().equals(other.schedule());
    }
}
