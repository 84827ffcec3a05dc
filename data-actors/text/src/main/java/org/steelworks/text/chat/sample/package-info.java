/** Which text of a conversation fine-tuning learns, and in which context, derived from the chat template. */
package org.steelworks.text.chat.sample;
