/** A loaded model's side of episodes against an environment, and their form in files. */
@NullMarked
package org.steelworks.eval.episode;

import org.jspecify.annotations.NullMarked;
