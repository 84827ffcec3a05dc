/** An interpreter for Jinja chat templates that matches transformers. Performs no I/O. */
package org.steelworks.text.chat.template;
