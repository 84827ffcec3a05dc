package org.steelworks.eval.task;

/** Finds the smallest truncation that makes a text fit the context length, by binary search. */
public final class MinTruncation {
    private MinTruncation() {}

    /** Tests whether a text fits after removing the given number of characters. */
    @FunctionalInterface
    public interface Fits<E extends Exception> {
        boolean fitsAfterRemoving(int characters) throws E;
    }

    /**
     * Returns the minimum number of characters to remove.
     *
     * @param max the upper bound. It is returned untested if no smaller number is enough.
     */
    public static <E extends Exception> int of(int max, Fits<E> fits) throws E {
        int enough = max;
        int tooFew = -1;
        while (enough - tooFew > 1) {
            int middle = (enough + tooFew) >>> 1;
            if (fits.fitsAfterRemoving(middle)) {
                enough = middle;
            } else {
                tooFew = middle;
            }
        }
        return enough;
    }
}
