/** What all pages are made of: the layout, translations, tables, links and buttons. */
@NullMarked
package org.steelworks.ops.node.dashboard.page;

import org.jspecify.annotations.NullMarked;
