package org.steelworks.data.clean.flow;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.Mapper;
import org.steelworks.data.clean.MatchCriterion;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.Verdict;
import org.steelworks.data.read.unit.OperatorTally;

/**
 * Wraps a recipe's operators to count documents and measure time. Not thread-safe: each batch has its own instance,
 * because shared counters would cost more than some operators.
 */
final class InstrumentedRecipe {
    private final List<Meter> meters = new ArrayList<>();
    private final OperatorRecipe recipe;

    /** @param nanoClock a clock such as {@code System::nanoTime} */
    InstrumentedRecipe(OperatorRecipe original, LongSupplier nanoClock) {
        List<Operator> operators = new ArrayList<>();
        for (Operator operator : original.operators()) {
            Meter meter = new Meter(operator.name(), nanoClock);
            meters.add(meter);
            if (operator instanceof Mapper mapper) {
                operators.add(new MeasuredMapper(mapper, meter));
            } else if (operator instanceof Filter filter) {
                operators.add(new MeasuredFilter(filter, meter));
            } else if (operator instanceof Deduplicator deduplicator) {
                operators.add(new MeasuredDeduplicator(deduplicator, meter));
            }
        }
        recipe = new OperatorRecipe(original.name(), operators, original.models());
    }

    OperatorRecipe recipe() {
        return recipe;
    }

    List<OperatorTally> tallies() {
        return meters.stream().map(Meter::tally).toList();
    }

    private static final class Meter {
        private final String name;
        private final LongSupplier clock;
        private long documentsIn;
        private long documentsOut;
        private long changed;
        private long nanos;

        Meter(String name, LongSupplier clock) {
            this.name = name;
            this.clock = clock;
        }

        long start() {
            return clock.getAsLong();
        }

        void count(boolean kept, boolean wasChanged, long startNs) {
            nanos += clock.getAsLong() - startNs;
            documentsIn++;
            documentsOut += kept ? 1 : 0;
            changed += wasChanged ? 1 : 0;
        }

        OperatorTally tally() {
            return new OperatorTally(name, documentsIn, documentsOut, changed, nanos);
        }
    }

    private record MeasuredMapper(Mapper mapper, Meter meter) implements Mapper {
        @Override
        public String name() {
            return mapper.name();
        }

        @Override
        public String map(String text) {
            long startNs = meter.start();
            String mapped = mapper.map(text);
            meter.count(true, !mapped.equals(text), startNs);
            return mapped;
        }
    }

    /** Counts every document as kept, since duplicates are only found later. */
    private record MeasuredDeduplicator(Deduplicator deduplicator, Meter meter) implements Deduplicator {
        @Override
        public String name() {
            return deduplicator.name();
        }

        @Override
        public int signatureLongs(long first) {
            return deduplicator.signatureLongs(first);
        }

        @Override
        public long[] signature(String text) {
            long startNs = meter.start();
            long[] signature = deduplicator.signature(text);
            meter.count(true, false, startNs);
            return signature;
        }

        @Override
        public MatchCriterion similarity() {
            return deduplicator.similarity();
        }
    }

    private record MeasuredFilter(Filter filter, Meter meter) implements Filter {
        @Override
        public String name() {
            return filter.name();
        }

        @Override
        public StatisticRange range() {
            return filter.range();
        }

        @Override
        public double measure(String text) {
            return filter.measure(text);
        }

        @Override
        public boolean measuresDropped() {
            return filter.measuresDropped();
        }

        @Override
        public Verdict evaluate(String text) {
            return evaluate(text, text);
        }

        @Override
        public Verdict evaluate(String text, String unmapped) {
            long startNs = meter.start();
            Verdict verdict = filter.evaluate(text, unmapped);
            meter.count(verdict.keep(), false, startNs);
            return verdict;
        }

        @Override
        public Verdict evaluateUncounted(String text) {
            return filter.evaluateUncounted(text);
        }
    }
}
