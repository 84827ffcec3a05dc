/** Model families: how the {@code config.json} of each {@code model_type} is read and written. Pure. */
package org.steelworks.core.family;
