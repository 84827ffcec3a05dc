/** The quickstart, which takes a small model from raw text to chat. */
package org.steelworks.ops.workflow.quickstart;
