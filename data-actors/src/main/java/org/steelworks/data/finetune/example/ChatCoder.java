package org.steelworks.data.finetune.example;

import java.util.List;
import org.steelworks.text.chat.Talk;

/** Conversations as token ids, in a model's chat format. Safe for any thread. */
interface ChatCoder {
    /** All of a conversation; each answer that follows a question is a target, with its end. */
    List<CodedTurn> turns(Talk talk);

    /** A conversation up to where the assistant begins to speak. */
    int[] prompt(Talk talk);
}
