package org.steelworks.text.chat.template.value;

/** Thrown if a chat template rejects a conversation, for example because it has two consecutive user turns. */
public final class RefusedConversation extends IllegalArgumentException {
    public RefusedConversation(String reason) {
        super(reason);
    }
}
