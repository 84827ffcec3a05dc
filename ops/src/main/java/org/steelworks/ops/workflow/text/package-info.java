/** Text for a terminal: progress lines and quoted arguments. */
package org.steelworks.ops.workflow.text;
