/** The rules that find slow workers and slow links, and choose the fastest way to train with them. */
@NullMarked
package org.steelworks.core.run.balance;

import org.jspecify.annotations.NullMarked;
