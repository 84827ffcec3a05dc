package org.steelworks.core.witness;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How far a journal has come. A journal that does not {@linkplain #includes include} a remembered mark has gone back.
 * Fields may only be added.
 *
 * @param clock the version of the last event. It is the event's time, or one more than the version before it
 * @param term the term of the present scheduler
 * @param earlier the latest other terms, oldest first
 * @param lastOrder the highest number in a job's id
 * @param placeCount the number of places in the queue that jobs were given
 */
public record JournalMark(long clock, Term term, List<Term> earlier, long lastOrder, long placeCount) {
    public static final JournalMark EMPTY = new JournalMark(0, new Term(0, 0, 0, 0), List.of(), 0, 0);

    private static final int KEPT_TERMS = 64;

    /**
     * The events under one fencing number. A journal that has gone back may give that number out again, so the start time
     * is part of a term's identity.
     */
    public record Term(long fence, long startedMs, long lastEventMs, long events) {
        private boolean isSame(Term other) {
            return fence == other.fence && startedMs == other.startedMs;
        }
    }

    /** Returns the mark after one more event. */
    public JournalMark advance(long atMs) {
        Term longer = new Term(term.fence, term.startedMs, atMs, term.events + 1);
        return new JournalMark(Math.max(clock + 1, atMs), longer, earlier, lastOrder, placeCount);
    }

    /** Returns the mark at the start of a term, before its first event. */
    public JournalMark begin(long fence, long atMs) {
        return new JournalMark(clock, new Term(fence, atMs, atMs, 0), latest(terms()), lastOrder, placeCount);
    }

    public JournalMark withLastOrder(long order) {
        return new JournalMark(clock, term, earlier, order, placeCount);
    }

    public JournalMark withNextPlace() {
        return new JournalMark(clock, term, earlier, lastOrder, placeCount + 1);
    }

    /** Returns a mark whose later events are newer than this version. */
    public JournalMark after(long version) {
        return new JournalMark(Math.max(clock, version), term, earlier, lastOrder, placeCount);
    }

    /** Returns a mark that includes the other one too. */
    public JournalMark adopt(JournalMark other) {
        return new JournalMark(
                Math.max(clock, other.clock),
                term,
                latest(Stream.concat(earlier.stream(), other.terms()).filter(each -> !each.isSame(term))),
                Math.max(lastOrder, other.lastOrder),
                Math.max(placeCount, other.placeCount));
    }

    private Stream<Term> terms() {
        return Stream.concat(earlier.stream(), Stream.of(term));
    }

    private static List<Term> latest(Stream<Term> terms) {
        List<Term> distinct = terms
                .filter(each -> each.events > 0)
                .collect(Collectors.toMap(
                        each -> List.of(each.fence, each.startedMs),
                        each -> each,
                        (first, second) -> first.events >= second.events ? first : second))
                .values()
                .stream()
                .sorted(Comparator.comparingLong(Term::startedMs).thenComparingLong(Term::fence))
                .toList();
        return List.copyOf(distinct.subList(Math.max(0, distinct.size() - KEPT_TERMS), distinct.size()));
    }

    /** Whether this journal has the events up to the other mark. A mark from before all kept terms counts as included. */
    public boolean includes(JournalMark other) {
        return terms().anyMatch(each -> each.isSame(other.term) && each.events >= other.term.events)
                || (earlier.size() == KEPT_TERMS && other.term.startedMs < earlier.get(0).startedMs);
    }

    /** Whether this journal has seen the start of a term. */
    public boolean knows(Term other) {
        return terms().anyMatch(other::isSame);
    }

    public long highestFence() {
        return terms().mapToLong(Term::fence).max().orElseThrow();
    }

    /** The time of the last event before the present term, or 0. */
    public long earlierEventMs() {
        return earlier.stream().mapToLong(Term::lastEventMs).max().orElse(0);
    }
}
