import type { Child, FC } from "hono/jsx";

/** A titled section of a page. `more` appears beside the title; `live.js` refreshes a `live` card. */
export const Card: FC<{ id: string; title: string; more?: Child; live?: boolean; children?: Child }> = (
  { id, title, more, live = false, children },
) => (
  <section class="sheet" id={id} aria-labelledby={`${id}-title`} data-live={live ? "" : undefined}>
    <div class="card-head">
      <h2 id={`${id}-title`} class="grow">{title}</h2>
      {more === undefined ? null : <div class="quiet">{more}</div>}
    </div>
    {children}
  </section>
);

/** A shell command with a button that copies it. The page must load `copy.js`. `label` names a secret for screen readers. */
export const CommandLine: FC<{ command: string; label?: string }> = ({ command, label = command }) => (
  <div class="row">
    <code class="secret grow">
      {command.split(/(?<= )(--\S+)/).map((part, index) => index % 2 === 1 ? <span>{part}</span> : part)}
    </code>
    <button class="button scripted" type="button" data-copy="" aria-label={`Copy ${label}`}>Copy</button>
  </div>
);
