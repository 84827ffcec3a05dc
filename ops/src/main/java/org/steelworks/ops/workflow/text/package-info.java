/** Text for a terminal: widths, progress lines and quoted arguments. */
package org.steelworks.ops.workflow.text;
