package org.steelworks.core.schedule;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.steelworks.core.device.DeviceKind;

/** Assigns the workers of a cluster's pools to takers whose kinds may overlap. It is a maximum flow. */
final class Matching {
    final class Taker {
        /** By pool. */
        final int[] taken = new int[free.length];

        final BitSet pools = new BitSet();

        /** Takes free workers of one pool, and returns how many it got. */
        int takeFree(int pool, int count) {
            int got = pools.get(pool) ? Math.min(count, free[pool]) : 0;
            free[pool] -= got;
            taken[pool] += got;
            return got;
        }

        /** Returns how many workers it got. Other takers move to other pools only if that is necessary. */
        int take(int count) {
            int got = 0;
            for (int more = 1; more > 0 && got < count; got += more) {
                more = augment(count - got, new BitSet());
            }
            return got;
        }

        private int augment(int count, BitSet visited) {
            BitSet open = (BitSet) pools.clone();
            open.andNot(visited);
            visited.or(open);
            for (int pool = open.nextSetBit(0); pool >= 0; pool = open.nextSetBit(pool + 1)) {
                if (free[pool] > 0) {
                    return takeFree(pool, count);
                }
            }
            for (int pool = open.nextSetBit(0); pool >= 0; pool = open.nextSetBit(pool + 1)) {
                for (Taker other : takers) {
                    int moved = other.taken[pool] == 0 ? 0 : other.augment(Math.min(count, other.taken[pool]), visited);
                    if (moved > 0) {
                        other.taken[pool] -= moved;
                        taken[pool] += moved;
                        return moved;
                    }
                }
            }
            return 0;
        }
    }

    private final List<DeviceKind> kinds;
    private final int[] free;
    private final List<Taker> takers = new ArrayList<>();

    Matching(Capacity capacity) {
        kinds = List.copyOf(capacity.pools().keySet());
        free = capacity.pools().values().stream().mapToInt(Integer::intValue).toArray();
    }

    Taker add(DeviceKind kind) {
        Taker taker = new Taker();
        for (int pool = 0; pool < free.length; pool++) {
            taker.pools.set(pool, kind.includes(kinds.get(pool)));
        }
        takers.add(taker);
        return taker;
    }
}
