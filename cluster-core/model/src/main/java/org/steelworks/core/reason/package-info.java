/** Why something happened, as a code with arguments that programs can test and that pages render in the reader's language. */
package org.steelworks.core.reason;
