/** Finds duplicates across all inputs. The search works on disk, in bounded memory. */
package org.steelworks.data.clean.duplicates;
