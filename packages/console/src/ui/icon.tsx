// The icons, each a single SVG path on a 24 × 24 grid.

const paths = {
  overview: 'M3 12h4l3-8 4 16 3-8h4',
  tree: 'M4 4h7v4H4zM13 10h7v4h-7zM13 17h7v4h-7zM7 8v11h6M7 12h6',
  search: 'M4 10.5a6.5 6.5 0 1 0 13 0 6.5 6.5 0 1 0-13 0M15.5 15.5 21 21',
  space: 'M3 4h18v16H3zM12 4v16M12 13h9M17 13v7',
  recipes: 'M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4M12 15v2',
  services: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.1M8 17h.1',
  sessions: 'M8 8a4 4 0 1 0 8 0 4 4 0 1 0-8 0M4 21c0-8 16-8 16 0',
  load: 'M4 19a10 10 0 1 1 16 0M12 14l5-6',
  watches: 'M2 12c5-9 15-9 20 0-5 9-15 9-20 0M9 12a3 3 0 1 0 6 0 3 3 0 1 0-6 0',
  log: 'M4 6h1M9 6h11M4 12h1M9 12h11M4 18h1M9 18h7',
  storage: 'M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0',
  cluster: 'M9 3h6v6H9zM2 15h6v6H2zM16 15h6v6h-6zM10 9l-4 6M14 9l4 6M8 18h8',
  access: 'M12 3l8 3c0 8-2 12-8 15-6-3-8-7-8-15zM9 12l2 2 4-4',
  settings: 'M4 7h8M16 7h4M4 17h4M12 17h8M12 4v6h4V4zM8 14v6h4v-6z',
  console: 'M3 4h18v16H3zM7 9l3 3-3 3M13 15h4',
  explorer: 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M16 8l-2 6-6 2 2-6z',
  help: 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M9.5 9.5c0-3.5 5-3.5 5 0 0 2-2.5 2-2.5 4M12 17v.1',
  menu: 'M4 6h16M4 12h16M4 18h16',
  system: 'M3 5h18v11H3zM8 20h8M12 16v4',
  light: 'M8 12a4 4 0 1 0 8 0 4 4 0 1 0-8 0M12 2v2M12 20v2M2 12h2M20 12h2M5 5l1 1M18 18l1 1M5 19l1-1M18 6l1-1',
  dark: 'M20 14A8.5 8.5 0 1 1 10 4a7 7 0 0 0 10 10',
  chevron: 'M9 6l6 6-6 6',
};

/** A decorative icon, hidden from screen readers. */
export function Icon({ name }: { readonly name: keyof typeof paths }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
