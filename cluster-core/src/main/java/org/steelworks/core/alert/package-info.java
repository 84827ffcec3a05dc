/** What the job journal stores about alerts. The status boards derive the alerts themselves. */
@NullMarked
package org.steelworks.core.alert;

import org.jspecify.annotations.NullMarked;
