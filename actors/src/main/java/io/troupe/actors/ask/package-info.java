/** Request-reply calls to actors from non-actor code, without a thread switch for the reply. */
@NullMarked
package io.troupe.actors.ask;

import org.jspecify.annotations.NullMarked;
