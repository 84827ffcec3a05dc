package org.steelworks.core.step;

/** The types of payload that members exchange on the data plane. */
public enum ItemKind {
    /** A bucket's partial gradient sum over a subtree of leaves, sent to the bucket's primary. */
    GRADIENT,
    /** A bucket's fully reduced gradient, sent from the primary to the other replica holders. */
    REDUCED,
    /** A bucket's updated compute weights, sent to members that do not hold its optimizer state. */
    WEIGHTS,
    /** An empty notice from a bucket's relay that its machine's shared copy has the updated compute weights. */
    SHARED,
    /** A bucket's master weights and AdamW moments, sent to a replica holder that lacks them. */
    STATE,
    /** A {@link Prepared} message, which signals that a member is ready to decide a step. */
    PREPARED
}
