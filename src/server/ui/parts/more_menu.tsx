import type { Child, FC } from "hono/jsx";
import { Icon, type IconName } from "./icon.tsx";

/** A dropdown with the less common actions of a row. `subject` names the row for screen readers. */
export const MoreMenu: FC<{ subject: string; children?: Child }> = ({ subject, children }) => (
  <details class="more" name="more">
    <summary class="button square" title="More">
      <Icon name="ellipsis" />
      <span class="visually-hidden">{`More for ${subject}`}</span>
    </summary>
    <div class="menu-list">{children}</div>
  </details>
);

/** A link in a {@link MoreMenu}. */
export const MenuLink: FC<{ path: string; icon: IconName; label: string }> = ({ path, icon, label }) => (
  <a href={path}>
    <Icon name={icon} />
    {label}
  </a>
);
