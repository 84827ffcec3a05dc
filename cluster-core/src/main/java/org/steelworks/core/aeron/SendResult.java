package org.steelworks.core.aeron;

/** Whether a sender accepted an item. */
public enum SendResult {
    /** Accepted. The listener is called when the item's buffer may be reused. */
    SENT,
    /** Rejected because the peer's queue is full. Retry after more work has been done. */
    BACK_PRESSURED,
    /** Rejected because the stream is still opening or has no subscriber. */
    NOT_CONNECTED,
    /** Rejected because the peer is unknown or was disconnected. */
    CLOSED
}
