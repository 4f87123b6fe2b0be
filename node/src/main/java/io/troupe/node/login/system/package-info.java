/** User accounts from the name service of the node's machine, such as files, SSSD or NIS. */
@NullMarked
package io.troupe.node.login.system;

import org.jspecify.annotations.NullMarked;
