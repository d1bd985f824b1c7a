/** The report page's stylesheet. It uses the system font and follows the system's light or dark mode. */

export const PAGE_STYLE = `
:root { color-scheme: light dark; --text: light-dark(#1c2128, #dfe4ea); --soft: light-dark(#5b6570, #98a2ad);
  --line: light-dark(#dde2e7, #30363d); --card: light-dark(#f7f8fa, #161b22); --back: light-dark(#fff, #0d1117);
  --good: light-dark(#1a7f4b, #4cc38a); --bad: light-dark(#c03030, #ff7b72); }
* { box-sizing: border-box; }
body { margin: 0 auto; padding: 2rem 1.25rem 4rem; max-width: 76rem; background: var(--back); color: var(--text);
  font: 15px/1.5 system-ui, "Segoe UI", "DejaVu Sans", sans-serif; }
h1 { font-size: 1.7rem; margin: 0 0 .25rem; }
h2 { font-size: 1.25rem; margin: 3rem 0 .25rem; padding-top: 1.25rem; border-top: 1px solid var(--line); }
h3 { font-size: 1rem; margin: 1.75rem 0 .5rem; }
p { margin: .25rem 0 .75rem; max-width: 52rem; }
.soft { color: var(--soft); }
nav { display: flex; flex-wrap: wrap; gap: .25rem 1.25rem; margin: 1rem 0; }
a { color: inherit; text-decoration-color: var(--soft); text-underline-offset: .2em; }
.plots { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 30rem), 1fr)); gap: 1rem; }
figure { margin: 0; padding: .75rem 1rem; background: var(--card); border: 1px solid var(--line); border-radius: 8px; }
figcaption { font-weight: 600; margin-bottom: .5rem; }
svg { display: block; width: 100%; height: auto; max-width: 40rem; font-size: 12px; }
svg text { fill: var(--text); }
svg .tick, svg .case { fill: var(--soft); }
svg .case { font-weight: 600; }
svg .grid { stroke: var(--line); fill: none; }
svg .whisker { stroke: var(--text); stroke-opacity: .65; fill: none; }
.wide { overflow-x: auto; margin: .75rem 0 1.25rem; }
table { border-collapse: collapse; font-size: .85rem; font-variant-numeric: tabular-nums; }
caption { text-align: left; font-weight: 600; padding: .25rem 0; }
th, td { padding: .3rem .75rem .3rem 0; border-bottom: 1px solid var(--line); text-align: right; vertical-align: top; }
th { color: var(--soft); font-weight: 500; vertical-align: bottom; max-width: 8rem; }
th.text, td.text { text-align: left; max-width: 34rem; }
td.number { white-space: nowrap; }
.met { color: var(--good); font-weight: 600; }
.missed { color: var(--bad); font-weight: 600; }
.warning { border-left: 3px solid var(--bad); padding-left: .75rem; }
details { margin: .75rem 0; }
summary { cursor: pointer; }
`
